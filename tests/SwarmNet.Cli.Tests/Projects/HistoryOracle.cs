using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Features.FileSets;
using Files = System.Collections.Generic.SortedDictionary<string, string>;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>
/// What the manual promises about a history, judged by the files alone. Each text that is written is unique, and a task's begins with
/// "task", so a text tells where it came from.
/// </summary>
internal sealed class HistoryOracle(SimCheckout checkout)
{
    // The texts that a commit has, and those that the user has given up by a flag, a mirror or a rollback.
    private readonly HashSet<string> _committed = [];
    private readonly HashSet<string> _released = [];

    // The files that a stored deployment or a one-off command has had. Any other file of a task is none of the project's.
    private readonly HashSet<(string Role, string File)> _offered = [];

    // The texts that each checkout has sent to a read-only path.
    private readonly HashSet<(string Checkout, string Text)> _sent = [];

    // The read-only files that the swarm has kept although no service mounts them.
    private readonly HashSet<(string Role, string File)> _unmounted = [];

    /// <summary>The files that a task has ever written or removed.</summary>
    public HashSet<(string Role, string File)> Touched { get; } = [];

    /// <summary>The paths that a question has named.</summary>
    public HashSet<(string Role, string Path)> Answered { get; } = [];

    public static void Require(bool holds, string promise)
    {
        if (!holds)
        {
            throw new InvalidOperationException(promise);
        }
    }

    public static bool IsOfTask(string? text) => text?.StartsWith("task", StringComparison.Ordinal) == true;

    /// <summary>The files of a mount that a list of the output names, whatever the mount is called there.</summary>
    public static List<string> Named(SimMount mount, IEnumerable<string> lines) =>
        [.. lines.Where(line => line.StartsWith("./" + mount.Role, StringComparison.Ordinal))
            .Select(line => line.Split(" (")[0].Split('/', 3).ElementAtOrDefault(2) ?? "")];

    public void NoteCommit() => _committed.UnionWith(checkout.Index.Select(path => File.ReadAllText(Path.Join(checkout.Folder, path))));

    public bool IsData(SimMount mount, string file) => Answered.Any(one => one.Role == mount.Role && FileManifests.IsWithin(file, one.Path));

    /// <summary>Called for each deployment that is stored, since a later one may complete it.</summary>
    public void NoteIntent(SimMount mount, Files before, Files local, ProjectChoices choices)
    {
        _offered.UnionWith(local.Keys.Select(file => (mount.Role, file)));
        _sent.UnionWith(mount.IsWritable ? [] : local.Values.Select(text => (checkout.Id, text)));
        foreach (var (file, text) in before.Where(one => !IsOnlyOfTask(one.Value) && local.GetValueOrDefault(one.Key) != one.Value))
        {
            var name = FileManifests.Join(mount.Source, file);
            var isDeleted = (_committed.Contains(text) && !checkout.Ignores(name)) || _sent.Contains((checkout.Id, text));
            var isMirrored = !mount.IsWritable && local.Count > 0 && IsInMirror(mount, file, local);
            if (local.ContainsKey(file) || isDeleted || isMirrored || choices.RemoveAbsent.Contains("./" + mount.Source))
            {
                _released.Add(text);
            }
        }
    }

    public bool HoldsCommitBack(SimMount mount, Files seen, PlanNotes notes) =>
        Named(mount, notes.Kept).Exists(file => _committed.Contains(seen.GetValueOrDefault(file, "")) || Touched.Contains((mount.Role, file)))
        || Named(mount, notes.Withheld).Exists(path =>
            checkout.Index.Any(file => FileManifests.IsWithin(file, FileManifests.Join(mount.Source, path)))
            || seen.Any(one => FileManifests.IsWithin(one.Key, path) && _committed.Contains(one.Value)));

    public void NoteRollback(Files before) => _released.UnionWith(before.Values.Where(text => !IsOnlyOfTask(text)));

    public void CheckNothingIsLost(SimMount mount, Files before, Files after, PlanNotes notes)
    {
        var unmounted = Named(mount, notes.Kept.Where(line => line.EndsWith("(no service mounts it)", StringComparison.Ordinal)));
        _unmounted.UnionWith(unmounted.Select(file => (mount.Role, file)));
        foreach (var (file, text) in before.Where(one => one.Value != "" && after.GetValueOrDefault(one.Key) != one.Value))
        {
            // The user has chosen to start without it, the output says so, and the checkout has it.
            var local = Path.Join(checkout.Folder, mount.Source, file);
            var isDeclined = IsData(mount, file) && Named(mount, notes.Withheld).Exists(path => FileManifests.IsWithin(file, path))
                && File.Exists(local) && File.ReadAllText(local) == text;
            Require(_released.Contains(text) || unmounted.Contains(file) || isDeclined, $"{mount.Role}/{file} with \"{text}\" is lost");
        }

        _released.ExceptWith(after.Values);
    }

    public void CheckRemovalsWereNamed(SimMount mount, Files before, Files after, PlanNotes notes)
    {
        var (named, removed) = (Named(mount, notes.Removed).ToHashSet(), before.Keys.Except(after.Keys).ToList());
        named.RemoveWhere(file => _unmounted.Contains((mount.Role, file)) && !removed.Contains(file) && !after.ContainsKey(file));
        Require(named.SetEquals(removed), $"{mount.Role} lost [{string.Join(' ', removed)}], and the plan said [{string.Join(' ', named)}]");
    }

    /// <summary>Tasks see the version's files and no others, apart from their own writes, data, and what the output has named.</summary>
    public void CheckVersionIsSeen(SimMount mount, Files version, Files seen, PlanNotes notes, bool isRollback)
    {
        var named = Named(mount, notes.Withheld.Concat(notes.Kept).Concat(notes.Missing));
        foreach (var file in version.Keys.Union(seen.Keys).Where(file => version.GetValueOrDefault(file) != seen.GetValueOrDefault(file)))
        {
            var text = seen.GetValueOrDefault(file);

            // For a rollback, the version is what tasks saw then, their own writes included.
            var isOfTask = IsOfTask(text) || ((text is null || isRollback) && Touched.Contains((mount.Role, file)));
            Require(
                isOfTask || IsData(mount, file) || named.Exists(path => FileManifests.IsWithin(file, path)),
                $"{mount.Role}/{file} is \"{text}\" and not \"{version.GetValueOrDefault(file)}\", without a word");
        }
    }

    /// <param name="mount">The mount.</param>
    /// <param name="edits">The files that commits have changed since they were last deployed, each with its text or null.</param>
    /// <param name="seen">What tasks see.</param>
    /// <param name="notes">The output.</param>
    public void CheckTrackedEditsArrived(SimMount mount, Dictionary<string, string?> edits, Files seen, PlanNotes notes)
    {
        foreach (var (file, text) in edits.Where(edit => seen.GetValueOrDefault(edit.Key) != edit.Value))
        {
            var isNamed = Named(mount, notes.Withheld).Exists(path => FileManifests.IsWithin(file, path));
            var isExcused = text is null
                ? !_committed.Contains(seen[file]) || !checkout.HasGit || Answered.Any(one => one.Role == mount.Role)
                    || checkout.Ignores(FileManifests.Join(mount.Source, file))
                    || (IsOfTask(seen[file]) && (Named(mount, notes.Spared).Contains(file) || !_offered.Contains((mount.Role, file))))
                : isNamed && (IsData(mount, file) || !checkout.HasGit);
            Require(isExcused, $"the commit's change of {mount.Role}/{file} has not arrived");
        }
    }

    // After a conflict, the project has the same text.
    private static bool IsOnlyOfTask(string text) => IsOfTask(text) && !text.StartsWith("task and", StringComparison.Ordinal);

    /// <summary>A read-only folder that is here, and of which git tracks nothing, is a mirror.</summary>
    private bool IsInMirror(SimMount mount, string file, Files local) => !checkout.HasGit || FileManifests.Ancestry(file).Skip(1).Any(folder =>
        local.Keys.Any(other => FileManifests.IsWithin(other, folder))
        && !checkout.Index.Any(path => FileManifests.IsWithin(path, FileManifests.Join(mount.Source, folder))));
}
