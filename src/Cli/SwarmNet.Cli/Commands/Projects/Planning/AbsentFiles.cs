using SwarmNet.Cli.CommandLine;
using SwarmNet.Protocol;
using static SwarmNet.Features.FileSets.FileManifests;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Decides which of the deployed files that a checkout lacks are deleted. Being absent from one checkout proves nothing.</summary>
/// <param name="path">The mounted path.</param>
/// <param name="local">What the checkout would send.</param>
/// <param name="recorded">What git said about a file when it was deployed.</param>
internal sealed class AbsentFiles(MountedPath path, List<FileEntry> local, Func<string, Tracking> recorded)
{
    private readonly Dictionary<string, FileEntry> _local = local.ToDictionary(entry => entry.Path);

    // Docker makes an empty folder for a missing source, so a folder without files counts as absent.
    private readonly HashSet<string> _filled =
        [.. local.Where(entry => entry.Kind != Kind.Folder).SelectMany(entry => Ancestry(entry.Path))];

    private readonly HashSet<string> _committed = [];
    private IReadOnlySet<string>? _ignored;

    public bool IsWritable { get; init; }

    /// <summary>The path as the deployed version knew it, which may have been renamed since.</summary>
    public MountedPath? Former { get; init; }

    /// <summary>Whether an entry stays in any case, as data does.</summary>
    public Func<FileEntry, bool> IsFrozen { get; init; } = _ => false;

    /// <summary>What this checkout has sent to a read-only path. One of those that it lacks now was deleted here.</summary>
    public SentFiles? Sent { get; init; }

    /// <summary>Only the user can remove a file.</summary>
    public bool KeepsAll { get; init; }

    /// <summary>The deployed entries that stay, with the absent folders above them. Set by <see cref="Decide"/>.</summary>
    public List<FileEntry> Kept { get; } = [];

    /// <summary>The files that go. Set by <see cref="Decide"/>.</summary>
    public List<FileEntry> Dropped { get; } = [];

    /// <summary>Returns the checkout's entries, without the empty folders that stand where a kept file is.</summary>
    public List<FileEntry> Decide(IEnumerable<FileEntry> deployed)
    {
        var absent = deployed.Where(IsAbsent).OrderByDescending(entry => entry.Path, StringComparer.Ordinal).ToList();
        AskGit(absent.FindAll(entry => entry.Kind != Kind.Folder && !IsFrozen(entry) && !path.IsRemovable(entry.Path)));
        HashSet<string> needed = [""];
        HashSet<string> emptied = [];
        foreach (var entry in absent)
        {
            var stays = entry.Kind == Kind.Folder
                ? !IsDisplaced(entry) && (needed.Contains(entry.Path) || IsFrozen(entry) || (!emptied.Contains(entry.Path) && Stays(entry)))
                : IsFrozen(entry) || Stays(entry);
            (stays ? needed : emptied).Add(ParentOf(entry.Path));
            if (stays)
            {
                Keep(entry);
            }
            else if (entry.Kind != Kind.Folder)
            {
                Dropped.Add(entry);
            }
        }

        var files = Kept.Where(entry => entry.Kind != Kind.Folder).Select(entry => entry.Path).ToHashSet();
        return local.FindAll(entry => entry.Kind != Kind.Folder || !Ancestry(entry.Path).Any(files.Contains));
    }

    private bool IsAbsent(FileEntry entry) =>
        _local.GetValueOrDefault(entry.Path) is not { } here || (here.Kind == Kind.Folder && entry.Kind != Kind.Folder);

    /// <summary>Whether the checkout has other files in the entry's place, or a file in that of its folder.</summary>
    private bool IsDisplaced(FileEntry entry) =>
        _filled.Contains(entry.Path) || Ancestry(entry.Path).Any(above => _local.GetValueOrDefault(above) is { Kind: not Kind.Folder });

    private void AskGit(List<FileEntry> files)
    {
        var reachable = files.Where(entry => !IsDisplaced(entry)).Select(entry => path.Locate(entry.Path)).ToList();
        _ignored = reachable.Count == 0 ? new HashSet<string>() : path.Git.WouldIgnore(reachable);
        var doubtful = files.FindAll(entry => recorded(entry.Path) != Tracking.Tracked && !IsIgnored(entry));
        if (doubtful.Count == 0)
        {
            return;
        }

        // A file that was deleted before its path was renamed is in the history only under the former name.
        foreach (var name in new[] { path, Former ?? path }.DistinctBy(one => one.Name))
        {
            var found = name.Git.Committed(name.Root, doubtful);
            _committed.UnionWith(doubtful.Select(entry => entry.Path).Where(file => found.Contains(name.Locate(file))));
        }
    }

    /// <summary>Without git, a writable path keeps the file, and a read-only one goes on being a mirror.</summary>
    private bool IsIgnored(FileEntry entry) => _ignored?.Contains(path.Locate(entry.Path)) ?? IsWritable;

    private bool Stays(FileEntry entry)
    {
        if (path.IsRemovable(entry.Path))
        {
            return false;
        }

        if (KeepsAll || Ancestry(path.Locate(entry.Path)).Any(path.Git.LeftOut.Contains))
        {
            return true;
        }

        if (Sent?.Contains(entry) == true)
        {
            return false;
        }

        if (path.Git.Failure is not null)
        {
            return true;
        }

        var hasGit = path.Git.Tracked is not null;
        if (!hasGit && _filled.Count == 0)
        {
            return true;
        }

        var wasTracked = recorded(entry.Path) == Tracking.Tracked || _committed.Contains(entry.Path);
        if (wasTracked && entry.Kind != Kind.Folder && !IsIgnored(entry))
        {
            return false;
        }

        if (IsWritable)
        {
            return true;
        }

        // An untracked folder that is here, such as a build's output, is a mirror.
        var whole = Ancestry(entry.Path).Skip(1).TakeWhile(IsUntrackedFolder).LastOrDefault() ?? entry.Path;
        return (hasGit || recorded(entry.Path) != Tracking.Unknown) && !_filled.Contains(whole);
    }

    private bool IsUntrackedFolder(string folder) =>
        recorded(folder) != Tracking.Tracked && path.Git.Tracked?.Contains(path.Locate(folder)) != true;

    private void Keep(FileEntry entry)
    {
        var name = path.NameOf(entry.Path);
        if (IsDisplaced(entry))
        {
            throw new CliException($"the swarm may have the only copy of {name}, and the project has another kind of file in its place: "
                + $"rename that, or pass --{ProjectChoices.RemoveFlag} {name}\nNothing was deployed.");
        }

        Kept.Add(entry);
        if (entry.Kind != Kind.Folder && !IsFrozen(entry))
        {
            path.Plan.Notes.Kept.Add(name);
            path.Plan.Notes.GitFailure ??= path.Git.Failure;
        }
    }
}
