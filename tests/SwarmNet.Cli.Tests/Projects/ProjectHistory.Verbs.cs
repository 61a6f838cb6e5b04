using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using static SwarmNet.Cli.Tests.Projects.HistoryOracle;

namespace SwarmNet.Cli.Tests.Projects;

/// <summary>The steps that stand for the verbs of <c>swarm project</c>.</summary>
internal sealed partial class ProjectHistory
{
    private readonly HashSet<string> _stopped = [];

    private Action[] Verbs => [UpService, UpService, Run, Run, Stop, Start, Restart, CopyIn, DownService, DownWithVolumes, UpRenewing];

    private SimUp Plan(ICheckout checkout, ProjectChoices choices, params string[] services) => SimUp.Of(
        _swarm, _project.Yaml, _checkout.Folder, checkout, choices, [.. services.Select(service => _project.Names[service])]);

    private void UpService()
    {
        var services = Pick<string[]>([["db"], ["web"], ["web", "migrate"]]);
        var others = _project.Names.ExceptBy(services, name => name.Key).Select(name => $"shop_{name.Value}").ToList();
        var before = others.ConvertAll(name => _swarm.State.Find(name)?.Spec);
        Log.Add($"only {string.Join(' ', services)}");
        Up(Fault.None, services);
        Require(before.SequenceEqual(others.Select(name => _swarm.State.Find(name)?.Spec)), "a service that was not named has changed");
    }

    /// <summary>The command sees the checkout's files, and merges them into the volumes that the services use.</summary>
    private void Run()
    {
        var (service, checkout) = (Pick(["web", "db"]), _checkout.Commit());
        Log.Add($"run {service}");
        _oracle.NoteCommit();
        if (Answering(new(), choices => Plan(checkout, choices, service)) is not { Plan.Choices: { OldData: "", Prunes: false } } run)
        {
            return;
        }

        Log.AddRange(run.Plan.Notes.Lines.Select(Short));
        _swarm.Send(run.Plan);
        AnswerAboutData(run);
        _swarm.Merge(run.Specs[0], "one-off commands");
        foreach (var mount in _project.Mounts.Where(mount => mount.Service == service))
        {
            var (local, seen) = (Local(mount), SimCheckout.Read(_swarm.Locate(run.Specs[0], "/" + mount.Role)));
            _oracle.CheckVersionIsSeen(mount, local, seen, run.Plan.Notes, isRollback: false);
            if (mount.IsWritable)
            {
                _oracle.NoteIntent(mount, _seen[mount.Role], local, run.Plan.Choices);

                // A task may overwrite the edits that have arrived.
                _edits[mount.Role] = _edits[mount.Role].Where(edit => seen.GetValueOrDefault(edit.Key) != edit.Value).ToDictionary();

                // A deleted file that a task has changed stays, and is named only once.
                Named(mount, run.Plan.Notes.Spared).FindAll(file => IsOfTask(seen.GetValueOrDefault(file)))
                    .ForEach(file => _edits[mount.Role].Remove(file));
            }
        }

        _isSettled &= _isDeployedCommit;
    }

    private void Stop()
    {
        if (_swarm.Outdated.Count == 0 && ServiceOf(Pick(_project.Mounts)) is { } service)
        {
            _swarm.Stop(service);
            _stopped.Add(service.Id);
            Changed($"stop {SimSwarm.NameOf(service)}");
        }
    }

    private void Start() => StartAgain("start", _swarm.State.Services.FindAll(service => _stopped.Remove(service.Id)));

    private void Restart() => StartAgain("restart", _swarm.Outdated.Count == 0 ? _swarm.State.Services : []);

    private void StartAgain(string verb, List<Service> services)
    {
        // A start completes an interrupted merge, and notes its service's version in the volume's state.
        var interrupted = _swarm.InterruptedVolumes;
        var before = Contents();
        Log.AddRange(services.Select(service => $"{verb} {SimSwarm.NameOf(service)}"));
        services.ForEach(service => _swarm.Start(service));
        Require(before.SequenceEqual(Contents()), $"a {verb} has changed a volume");

        List<KeyValuePair<string, string>> Contents() => [.. SimCheckout.Read(_swarm.VolumesFolder)
            .Where(file => file.Key.Split('/') is not [_, PlaceNames.StateFile] && !interrupted.Contains(file.Key.Split('/')[0]))];
    }

    /// <summary>A hot fix: the user edits a file, and copies it into the task before any deployment.</summary>
    private void CopyIn()
    {
        var mount = Pick(_project.Mounts.FindAll(mount => mount.Role is "app" or "ini"));
        if (Local(mount).Keys.Intersect(_seen[mount.Role].Keys).ToList() is { Count: > 0 } files)
        {
            Log.Add("cp");
            MakeEqual(mount, Pick(files));
        }
    }

    private void DownService() => Down([_project.Names[Pick(["web", "db"])]], resetsVolumes: _random.Next(2) == 0);

    private void DownWithVolumes() => Down([], resetsVolumes: true);

    private void Down(string[] named, bool resetsVolumes)
    {
        var deployed = _swarm.State.Services.Select(SimSwarm.NameOf)
            .Select(name => new ProjectService(name["shop_".Length..], new() { Spec = new() { Name = name } }, []));
        var files = SimUp.Read(_swarm, _project.Yaml, _checkout.Folder, named);
        var scope = new DownScope(_swarm.Stack, files, [.. deployed], named) { RemovesOrphans = named.Length == 0 };
        Changed($"down {string.Concat(named)}, with volumes: {resetsVolumes}");
        _swarm.Down(scope.Leaving.Select(service => service.Name));
        var rows = _project.Mounts[^1];
        var volume = Path.Join(_swarm.VolumesFolder, $"shop_{rows.Source}");
        foreach (var (name, texts) in resetsVolumes ? _swarm.SetAside(scope.Selection, []) : [])
        {
            Log.Add($"aside {name}");
            Require(
                (name == Path.GetFileName(volume) || name.EndsWith("-scratch.1", StringComparison.Ordinal))
                    && named.All(key => key == _project.Names["db"]),
                $"{name} is no volume of the removed services");
            _seen[rows.Role] = new(_seen[rows.Role].Where(file => !texts.Contains(file.Value)).ToDictionary());
        }

        Require(named.Length > 0 || !rows.IsNamedVolume || !Directory.Exists(volume), "the next start would get the old rows");
    }

    private void UpRenewing()
    {
        var name = $"shop_{_project.Names["db"]}";
        if (_swarm.State.Find(name) is not { } service || _swarm.TaskOf(service) is not { } task)
        {
            return;
        }

        var (path, text) = (Path.Join(_swarm.Locate(task, "/scratch"), "file"), Text("task"));
        File.WriteAllText(path, text);
        Changed($"renew {name}");
        if (Up(Fault.None, renewed: name))
        {
            Require(!File.Exists(path), "the anonymous volume has its old file");
            _taskTexts.Add(text);
        }

        File.Delete(path);
    }
}
