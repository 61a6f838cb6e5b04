using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using static SwarmNet.Cli.Tests.Projects.HistoryOracle;
using Files = System.Collections.Generic.SortedDictionary<string, string>;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>One random life of a project. The user passes a flag only when the output asks for it, or on purpose.</summary>
internal sealed partial class ProjectHistory : IDisposable
{
    private const int Steps = 24;

    private static readonly string[] s_sources = ["a", "b", "lib/a", "lib/deep/b"];
    private static readonly string[] s_strays = ["key", "lib/key", "cache/x", "note", "out/x", "out/y", "dump.rdb", "db.sqlite", "lib/PG_VERSION"];

    private readonly Random _random;
    private readonly SimSwarm _swarm;
    private readonly SimCheckout _checkout;
    private readonly SimProject _project = new();
    private readonly HistoryOracle _oracle;

    // For each role: what tasks last saw, and the commits' changes since. For each deployment: what it gave each role.
    private readonly Dictionary<string, Files> _seen;
    private readonly Dictionary<string, Dictionary<string, string?>> _edits;
    private readonly Dictionary<ulong, Dictionary<string, Files>> _versions = [];
    private readonly HashSet<string> _taskTexts = [];
    private readonly HashSet<string> _left = [];
    private readonly Dictionary<string, string> _places = [];
    private readonly Dictionary<string, string> _deployedNames = [];
    private int _counter;
    private bool _isDeployedCommit;
    private bool _isSettled;
    private bool _hasRenamed;

    public ProjectHistory(int seed, string folder, bool usesRealGit)
    {
        (_random, _swarm, _checkout) = (new(seed), new(folder), new(folder, usesRealGit));
        _oracle = new(_checkout);
        _seen = _project.Mounts.ToDictionary(mount => mount.Role, _ => new Files());
        _edits = _project.Mounts.ToDictionary(mount => mount.Role, _ => new Dictionary<string, string?>());
    }

    private enum Fault
    {
        None,
        ClientDies,
        MigrationFails,
        UpdateIsUndone,
        PowerCut,
    }

    public List<string> Log { get; } = [];

    private List<SimMount> Folders => _project.Mounts.FindAll(mount => mount.Role is not ("ini" or "rows"));

    public void Play(bool usesVerbs)
    {
        _checkout.Write("ini", Text("ini"));
        _checkout.Index.UnionWith(_random.Next(2) == 0 ? ["ini"] : []);
        _checkout.Rules.UnionWith(((string[])["certs", "uploads"]).Where(_ => _random.Next(2) == 0));
        for (var i = 0; i < 5; i++)
        {
            Edit();
            Stray();
        }

        Action[] steps =
        [
            Edit, Edit, Edit, Delete, Stray, Stray, Tidy, Untrack, Chmod, Rename, Rename, Clone, Clone, TaskWrites, TaskWrites, TaskWrites,
            () => Up(Fault.None), () => Up(Fault.None), () => Up(Fault.None), () => Up((Fault)_random.Next(1, 5)), RollBack, RollBack, Down,
            .. usesVerbs ? Verbs : [],
        ];
        if (usesVerbs && _random.Next(4) == 0)
        {
            Pick<Action>([Run, UpService])();
        }

        Up(_random.Next(8) == 0 ? (Fault)_random.Next(1, 5) : Fault.None);
        for (var i = 0; i < Steps; i++)
        {
            Pick(steps)();
        }

        Up(Fault.None);
        Require(_taskTexts.IsSubsetOf(SimCheckout.Read(_swarm.VolumesFolder).Values), "a task's write is in no volume");
    }

    public void Dispose() => _swarm.Dispose();

    private static string Short(string note) => note[..Math.Min(note.Length, 28)] + string.Concat(note.Split('\n').Skip(1));

    private static bool HasOwnEmptyFolder(string? root, string? other) => Directory.Exists(root)
        && Directory.EnumerateDirectories(root, "*", SearchOption.AllDirectories)
            .Where(folder => !Directory.EnumerateFileSystemEntries(folder).Any())
            .Any(folder => !Directory.Exists(Path.Join(other, Path.GetRelativePath(root, folder))));

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private string Text(string kind) => $"{kind} {++_counter}";

    private void Changed(string what)
    {
        Log.Add(what);
        _isDeployedCommit = false;
    }

    private Files Local(SimMount mount) => SimCheckout.Read(Path.Join(_checkout.Folder, mount.Source));

    private Service? ServiceOf(SimMount mount) => _swarm.State.Find(_deployedNames.GetValueOrDefault(mount.Service, ""));

    private string? Mounted(SimMount mount) => ServiceOf(mount) is { } service && _swarm.TaskOf(service) is { } spec
        ? _swarm.Locate(spec, "/" + mount.Role) : null;

    private void Edit()
    {
        var mount = Pick(_project.Mounts.FindAll(mount => mount.Role is "app" or "conf" or "ini" || (mount.Role == "uploads" && _random.Next(4) == 0)));
        var file = mount.IsFile ? "" : Pick(s_sources);
        var (path, text) = (FileManifests.Join(mount.Source, file), Text("commit"));
        if (!_checkout.Ignores(path) && !Directory.Exists(Path.Join(_checkout.Folder, path)))
        {
            _checkout.Write(path, text);
            _checkout.Index.Add(path);
            _edits[mount.Role][file] = text;
            Changed($"commit {path}: {text}");
        }
    }

    private void Delete()
    {
        var mount = Pick(Folders);
        if (Local(mount).Keys.Where(file => _checkout.Index.Contains($"{mount.Source}/{file}")).ToList() is { Count: > 0 } files)
        {
            var file = Pick(files);
            var renamed = FileManifests.Join(FileManifests.ParentOf(file), $"moved{++_counter}");
            if (_random.Next(2) == 0)
            {
                _edits[mount.Role][renamed] = Local(mount)[file];
                _checkout.Move($"{mount.Source}/{file}", $"{mount.Source}/{renamed}");
            }

            _checkout.Remove($"{mount.Source}/{file}");
            _edits[mount.Role][file] = null;
            Changed($"git rm or mv {mount.Source}/{file}");
        }
    }

    private void Stray()
    {
        var path = $"{Pick(Folders).Source}/{Pick(s_strays)}";
        _checkout.Write(path, Text(path.EndsWith("sqlite", StringComparison.Ordinal) ? "SQLite format 3\0" : "local"));
        Changed($"write untracked {path}: {_counter}");
    }

    /// <summary>Removes the stale local copy of a folder, as far as git does not track it.</summary>
    private void Tidy()
    {
        var mount = Pick(Folders);
        var paths = Local(mount).Keys.Select(file => $"{mount.Source}/{file}").ToList();
        (paths.Exists(_checkout.Index.Contains) ? [.. paths.Except(_checkout.Index)] : new List<string> { mount.Source }).ForEach(_checkout.Remove);
        Log.Add($"remove what is untracked in {mount.Source}");
        _isDeployedCommit &= mount.IsWritable;
    }

    private void Untrack()
    {
        _checkout.Rules.Add("b");
        _checkout.Index.RemoveWhere(_checkout.Ignores);
        _edits.Values.ToList().ForEach(edits => edits.Keys.Where(_checkout.Ignores).ToList().ForEach(file => edits.Remove(file)));
        Changed("ignore and untrack each b");
    }

    private void Chmod()
    {
        var mount = Pick(Folders);
        var file = Local(mount).Keys.FirstOrDefault(one => _checkout.Index.Contains($"{mount.Source}/{one}"));
        if (file is null || _oracle.Touched.Contains((mount.Role, file)) || !Up(Fault.None) || _oracle.IsData(mount, file) || !_checkout.HasGit)
        {
            return;
        }

        var path = Path.Join(_checkout.Folder, mount.Source, file);
        var mode = File.GetUnixFileMode(path) ^ UnixFileMode.GroupRead;
        File.SetUnixFileMode(path, mode);
        Changed($"chmod {mount.Source}/{file}");
        Require(!Up(Fault.None) || File.GetUnixFileMode(Path.Join(Mounted(mount), file)) == mode, "the chmod has not arrived");
    }

    private void Rename()
    {
        var (mount, service, number) = (Pick(_project.Mounts), Pick([.. _project.Names.Keys]), ++_counter);
        switch (_random.Next(5))
        {
            case 0:
                _checkout.RenameFolder();
                Log.Add("rename the project's folder");
                return;
            case 1:
                _project.Names[service] = service + number;
                break;
            case 2:
                mount.Target = $"/{mount.Role}{number}";
                break;
            default:
                var source = mount.Source == mount.Role || _random.Next(2) == 0 ? mount.Role + number : mount.Role;
                _checkout.Move(mount.Source, source);
                _checkout.Rules.UnionWith(_checkout.Rules.Contains(mount.Source) ? [source] : []);
                (mount.Source, mount.IsNamedVolume) = (source, mount.Role == "rows" && _random.Next(2) == 0);
                break;
        }

        _hasRenamed = true;
        Changed($"rename to {string.Join(' ', _project.Names.Values)} {string.Join(' ', _project.Mounts)}");
    }

    private void Clone()
    {
        _checkout.Clone(Pick([0b000_010_010, 0b000_000_010, 0b000_111_111]), hasGit: _random.Next(4) > 0);
        Log.Add($"clone, with git: {_checkout.HasGit}");
        if (_isDeployedCommit)
        {
            Up(Fault.None);
        }
    }

    private void TaskWrites()
    {
        var mount = Pick(_project.Mounts.FindAll(mount => mount.IsWritable));
        var file = mount.IsFile ? "" : Pick(["new", "lib/new", "cache/new", Pick(s_strays), Pick(s_sources)]);
        if (_swarm.Outdated.Count > 0 || Mounted(mount) is not { } root || Directory.Exists(Path.Join(root, file)))
        {
            return;
        }

        var (path, text) = (Path.Join(root, file), Text("task"));
        _taskTexts.Remove(File.Exists(path) ? File.ReadAllText(path) : "");
        _oracle.Touched.Add((mount.Role, file));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (!mount.IsFile && _random.Next(6) == 0)
        {
            File.Delete(path);
            _seen[mount.Role].Remove(file);
            Log.Add($"task removes {mount.Role}/{file}");
            return;
        }

        File.WriteAllText(path, text);
        _seen[mount.Role][file] = text;
        _taskTexts.Add(text);
        Log.Add($"task writes {mount.Role}/{file}: {text}");
    }

    private void Down()
    {
        if (_swarm.State.Services.Count > 0 && _random.Next(2) == 0)
        {
            _swarm.Down(_swarm.State.Services.Select(SimSwarm.NameOf));
            Changed("down");
        }

        _swarm.Collect();
    }

    private bool Up(Fault fault, string[]? services = null, string? renewed = null)
    {
        var (mount, wasDeployedCommit) = (Pick(Folders), _isDeployedCommit);
        var mounts = _project.Mounts.FindAll(one => services?.Contains(one.Service) != false);
        var choices = _random.Next(16) switch
        {
            _ when services is not null => new(),
            0 => new ProjectChoices { RemoveAbsent = ["./" + mount.Source] },
            1 when mount.IsWritable => new ProjectChoices { Send = [FileManifests.Join("./" + mount.Source, Pick(["", "key", "cache"]))] },
            _ => new(),
        };
        var isPlain = choices.RemoveAbsent.Count + choices.Send.Count == 0;
        Log.Add($"up {fault}, removing [{string.Concat(choices.RemoveAbsent)}], sending [{string.Concat(choices.Send)}]");
        var checkout = _checkout.Commit();
        _oracle.NoteCommit();
        if (Answering(choices, one => Plan(checkout, one, services ?? [])) is not { } up)
        {
            Require(!_isDeployedCommit || !isPlain, "the deployed commit is refused");
            return false;
        }

        Log.AddRange(up.Plan.Notes.Lines.Select(Short));
        _swarm.Send(up.Plan);
        AnswerAboutData(up);
        if (fault == Fault.ClientDies)
        {
            return _isSettled = false;
        }

        up.Plan.Renewed.AddRange(renewed is null ? [] : [renewed]);
        var local = mounts.ToDictionary(one => one.Role, Local);
        mounts.ForEach(one => _oracle.NoteIntent(one, _seen[one.Role], local[one.Role], up.Plan.Choices));

        // Without git, nothing tells a stray file or folder in a read-only path from a deleted one.
        var isMirrored = !_checkout.HasGit
            && Folders.Exists(one => !one.IsWritable && (Named(one, up.Plan.Notes.Removed).Count > 0 || LacksEmptyFolder(one)));

        // A folder whose data has been removed from the checkout is sent once it is empty.
        var hasNewFolder = Folders.Exists(one => HasOwnEmptyFolder(Path.Join(_checkout.Folder, one.Source), Mounted(one)));
        var number = _swarm.Deploy(up.Plan, up.Record, up.Specs).Record.Number;
        if (_isDeployedCommit && isPlain && !isMirrored && !hasNewFolder)
        {
            Require(_swarm.Outdated.Count == 0, "an unchanged commit restarts a task");
            Log.Add("unchanged");
        }

        _isDeployedCommit = RollOut(fault, up.Plan, local);
        foreach (var one in mounts)
        {
            if (_isDeployedCommit)
            {
                _oracle.CheckTrackedEditsArrived(one, _edits[one.Role], _seen[one.Role], up.Plan.Notes);
            }

            _edits[one.Role].Clear();
        }

        if (_isDeployedCommit && services is null)
        {
            _versions.TryAdd(number, _seen.ToDictionary(one => one.Key, one => new Files(one.Value)));
        }

        // What a copy without git has held back, and named, arrives with the next clone.
        var hasSucceeded = _isDeployedCommit;
        _isDeployedCommit &= _checkout.HasGit || !Folders.Exists(one => _oracle.HoldsCommitBack(one, _seen[one.Role], up.Plan.Notes));
        _isDeployedCommit &= services is null || wasDeployedCommit;
        return hasSucceeded;
    }

    private void AnswerAboutData(SimUp up)
    {
        var uploads = _random.Next(3) > 0;
        foreach (var place in up.Asked)
        {
            var mount = _project.Mounts.First(one => "./" + one.Source == place.Path);
            _oracle.Answered.UnionWith(place.Content!.Data.Keys.Select(path => (mount.Role, path)));
            up.Plan.Notes.Withheld.AddRange(place.Content.DescribeWithheld());
            Log.Add($"{(uploads ? "upload" : "start without")} {place.Path}: {string.Join(' ', place.Content.Data.Keys)}");
            if (uploads)
            {
                _swarm.Upload(place);
            }
            else
            {
                _left.Add(mount.Role);
            }
        }
    }

    private void RollBack()
    {
        var earlier = _swarm.State.Records.FindAll(record => record.Outcome == Outcome.Succeeded && _versions.ContainsKey(record.Number));
        if (earlier.Count == 0)
        {
            return;
        }

        var number = Pick(earlier).Number;
        if (RollBack(number, number, _random.Next(4) == 0 ? Fault.PowerCut : Fault.None) && _swarm.State.Latest!.IsUnconfirmed
            && _swarm.State.Records.Exists(record => record.Number == number) && _random.Next(3) == 0)
        {
            RollBack(0, number, Fault.None);
        }

        _swarm.Confirm();
    }

    /// <summary>True if it was stored.</summary>
    private bool RollBack(ulong asked, ulong number, Fault fault)
    {
        Log.Add($"rollback to {asked} {fault}");
        var planned = Answering(new(), choices =>
        {
            var (plan, request) = (_swarm.NewPlan(choices), new StackRollback(asked, choices.Prunes) { Basis = (ulong?)_swarm.Basis, Confirms = true });
            Require(request.Plan(_swarm.State, DateTimeOffset.UtcNow).RollbackTo == number, "a repeated rollback goes elsewhere");
            var target = ProjectRecords.Returning(_swarm.State, _swarm.State.Records.First(record => record.Number == number))!;
            return new { Plan = plan, Request = request with { Project = new RollbackPlanner(plan, target).Run() } };
        });
        if (planned is null)
        {
            return false;
        }

        Changed(string.Join('\n', planned.Plan.Notes.Lines.Select(Short)));
        _swarm.Send(planned.Plan);
        _swarm.RollBack(planned.Plan, planned.Request);
        _seen.Values.ToList().ForEach(_oracle.NoteRollback);
        RollOut(fault, planned.Plan, _versions[number], isRollback: true);
        return true;
    }

    /// <summary>Plans, and adds the flags that refusals name. Null at a conflict.</summary>
    private T? Answering<T>(ProjectChoices choices, Func<ProjectChoices, T> plan)
        where T : class
    {
        try
        {
            return plan(choices);
        }
        catch (Exception refusal) when (refusal is CliException or ApiException)
        {
            Log.Add($"refused: {refusal.Message}");
            if (Says("both the project and a task"))
            {
                var lines = refusal.Message.Split('\n').Select(line => line.Trim()).ToList();
                _project.Mounts.ForEach(mount => Named(mount, lines).ForEach(file => Resolve(mount, file)));
                return null;
            }

            Require(_hasRenamed, "a plan is refused, although nothing was renamed");
            if (Says("leave their data behind") && choices.OldData == "")
            {
                var answer = Says("--old-data take") && _random.Next(4) > 0 ? ProjectChoices.Take : ProjectChoices.Leave;
                return Answering(choices with { OldData = answer, Prunes = true }, plan);
            }

            Require(Says("would write to") && !choices.Prunes, "a refusal names no way to go on");
            return Answering(choices with { Prunes = true }, plan);

            bool Says(string text) => refusal.Message.Contains(text, StringComparison.Ordinal);
        }
    }

    private bool LacksEmptyFolder(SimMount mount) => HasOwnEmptyFolder(Mounted(mount), Path.Join(_checkout.Folder, mount.Source));

    /// <summary>Makes both versions equal, as the message advises.</summary>
    private void Resolve(SimMount mount, string file)
    {
        Require(_oracle.Touched.Contains((mount.Role, file)) || _oracle.IsData(mount, file), $"no task has changed {mount.Role}/{file}");
        MakeEqual(mount, file);
    }

    private void MakeEqual(SimMount mount, string file)
    {
        if (Mounted(mount) is { } root && _swarm.Outdated.Count == 0 && Local(mount).GetValueOrDefault(file) is { } text)
        {
            var (path, merged) = (Path.Join(root, file), Text("task and " + text.Split(' ')[0]));
            _taskTexts.Remove(File.Exists(path) ? File.ReadAllText(path) : "");
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, merged);
            _checkout.Write(FileManifests.Join(mount.Source, file), merged);
            _oracle.Touched.Add((mount.Role, file));
            _seen[mount.Role][file] = merged;
            _edits[mount.Role].Remove(file);
            Changed($"make {mount.Role}/{file} equal: {merged}");
        }
    }

    /// <summary>True if the command would exit with 0.</summary>
    private bool RollOut(Fault fault, ProjectPlan plan, Dictionary<string, Files> version, bool isRollback = false)
    {
        var switches = plan.Notes.Sentences.FindAll(line => line.Split(' ')[0] is var verb
            && (verb == "Returning" || (verb == "Leaving" && plan.Choices.OldData == ProjectChoices.Leave)));
        _left.UnionWith(_seen.Keys.Where(role => switches.Exists(line => line.Contains(role, StringComparison.Ordinal))));
        foreach (var spec in _swarm.State.Latest!.Services.Where(member => !member.IsBystander).Select(member => member.Spec).Reverse())
        {
            _deployedNames[spec.Task.Container.Image] = spec.Annotations.Name;
        }

        _stopped.Clear();
        var hasSucceeded = StartTasks(fault);
        _swarm.Conclude(hasSucceeded ? Outcome.Succeeded : Outcome.Failed);
        var servers = _swarm.State.Services.Where(one => one.JobStatus is null).Select(one => ServiceStorages.Of(one.Spec, isJob: false)).ToList();
        Require(!servers.Exists(one => servers.Exists(other => other != one && RivalWriters.Shared(one, other).Any())), "two servers share a volume");
        foreach (var mount in _project.Mounts.Where(mount => hasSucceeded && version.ContainsKey(mount.Role)))
        {
            var (before, after) = (_seen[mount.Role], SimCheckout.Read(Mounted(mount)));

            // Files that stay in another volume, or under another target, are not removed.
            var place = mount.IsWritable ? Mounted(mount)! : ServiceStorages.Of(ServiceOf(mount)!.Spec, isJob: false).Mounts
                .First(one => one.Target.StartsWith("/" + mount.Role, StringComparison.Ordinal)).Target;
            if (!_left.Remove(mount.Role) && !HasReturnedToOrphan(mount, plan, place))
            {
                _oracle.CheckNothingIsLost(mount, before, after, plan.Notes);

                // The removals from a volume that was taken along are those from its source, and not from the volume that it replaces.
                var isReplaced = plan.Carries.Exists(carry => FileManifests.IsWithin(place, Path.Join(_swarm.VolumesFolder, carry.To)));
                if (_isSettled && _places.GetValueOrDefault(mount.Role) == place && !isReplaced)
                {
                    _oracle.CheckRemovalsWereNamed(mount, before, after, plan.Notes);
                }
            }

            _oracle.CheckVersionIsSeen(mount, version[mount.Role], after, plan.Notes, isRollback);
            _seen[mount.Role] = after;
            _places[mount.Role] = place;
        }

        Log.Add($"deployment {_swarm.Basis} {(hasSucceeded ? "succeeded" : "failed")}");
        _isSettled = hasSucceeded && (_isSettled || !plan.Choices.IsPartial);
        return hasSucceeded;
    }

    /// <summary>Whether the role has gone back to a service that never stopped, while the other one goes on with its own volume.</summary>
    private bool HasReturnedToOrphan(SimMount mount, ProjectPlan plan, string place)
    {
        var (service, earlier) = (ServiceOf(mount)!, _places.GetValueOrDefault(mount.Role, place));
        return earlier != place && plan.Running.Contains(ServiceStorages.Of(service.Spec, isJob: false))
            && _swarm.State.Services.Exists(other => other.JobStatus is null && _swarm.Locate(other.Spec, "/" + mount.Role) == earlier);
    }

    private bool StartTasks(Fault fault)
    {
        var (steps, hasFailed) = (_random.Next(6), false);
        try
        {
            foreach (var service in _swarm.Outdated)
            {
                var earlier = service.JobStatus is null ? _swarm.TaskOf(service) : null;
                if (hasFailed && fault == Fault.MigrationFails)
                {
                    _ = earlier is null ? null : _swarm.Undo(service, earlier);
                    continue;
                }

                _swarm.Start(service, _ => ObjectDisposedException.ThrowIf(fault == Fault.PowerCut && steps-- == 0, this));
                hasFailed |= fault == Fault.MigrationFails && service.JobStatus is not null;
                if (fault == Fault.UpdateIsUndone && earlier is not null)
                {
                    _swarm.Start(_swarm.Undo(service, earlier));
                    hasFailed = true;
                }
            }
        }
        catch (ObjectDisposedException)
        {
            return false;
        }

        return !hasFailed;
    }
}
