using System.Text.Json.Nodes;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>
/// One run of <c>stack restore</c>. It plans, stages and verifies everything beside the running stack. Only then does it stop the
/// services, replace their volumes and deploy, and no signal interrupts those last two steps.
/// </summary>
internal sealed class StackRestore
{
    private readonly Invocation _invocation;
    private readonly CliContext _context;
    private readonly BackupReader _archive;
    private readonly string _stack;
    private readonly List<Json> _volumes;
    private readonly Json _planned;
    private readonly StagedParts _parts;
    private readonly PausedServices _paused;

    // Null if only volumes are restored.
    private readonly RestoredDeployment? _deployment;

    /// <summary>Changes nothing. Throws all that can be known from the archive's head.</summary>
    public StackRestore(Invocation invocation, BackupReader archive)
    {
        (_invocation, _context, _archive) = (invocation, invocation.Context, archive);
        _stack = invocation.Flags.Text("name").OrNull() ?? Original;
        _volumes = IsOnlyVolumes ? [.. invocation.Flags.List("volume").Select(VolumeOf).DistinctBy(volume => volume.Text("Name"))]
            : archive.Manifest.Items("Volumes");
        _planned = Plan();
        _deployment = IsOnlyVolumes ? null : new(invocation, _stack, archive, _planned);
        var targets = _volumes.Zip(_planned.Items("Volumes")).Where(one => one.Second.At("NodeID").Exists)
            .ToDictionary(one => one.First.Text("Name"), one => one.Second);
        var steps = _deployment?.Plan().Steps ?? [];
        RefuseExisting(targets.Values, steps);
        Warn(steps);
        _parts = new(invocation, _stack, targets);
        _paused = new(invocation, _stack, "restore");
    }

    private string Original => _archive.Manifest.Text("Stack");

    private bool IsOnlyVolumes => _invocation.Flags.Changed("volume");

    public void Run()
    {
        Json? answer;
        List<string> stopped;
        using (var interruption = new Interruption(_context))
        {
            try
            {
                Prepare(interruption);
                stopped = [.. _paused.Names];
                answer = Commit();
            }
            finally
            {
                _parts.DiscardVolumes();
                _parts.Kept.ForEach(_context.Out.WriteLine);
            }
        }

        if (answer is null)
        {
            AwaitServices(stopped);
        }
        else
        {
            AwaitDeployment(answer);
        }
    }

    /// <summary>What other commands must not change while the archive is read.</summary>
    private static IEnumerable<string> FactsOf(Json planned) =>
    [
        .. ((string[])["Basis", "Existing", "Networks", "Secrets", "Configs"]).Select(field => planned.At(field).Raw()),
        .. planned.Items("Volumes").Select(volume => volume.IsTrue("Exists") ? volume.Raw() : ""),
    ];

    private Json VolumeOf(string word)
    {
        var all = _archive.Manifest.Items("Volumes");
        var names = all.Select(volume => volume.Text("Name")).DefaultIfEmpty("none");
        return all.Find(volume => volume.Text("Name") == word)
            ?? all.Find(volume => BackupManifest.Means(word, Original, volume.Text("Name")))
            ?? throw new CliException($"the archive has no volume {word}. It has: {string.Join(", ", names)}");
    }

    private Json Plan()
    {
        var request = _archive.Manifest.ToNode();
        request["Volumes"] = new JsonArray([.. _volumes.Select(volume => volume.ToNode())]);
        var query = $"only-volumes={IsOnlyVolumes}&drop-constraints={_invocation.Flags.IsSet("drop-constraints")}";
        return _context.Client.Post(StackTurn.PathOf(_stack, $"plan-restore?{query}"), request);
    }

    private void RefuseExisting(IEnumerable<Json> volumes, List<Json> steps)
    {
        List<string> existing =
        [
            .. !IsOnlyVolumes && _planned.Items("Existing").Count > 0 ? [$"the stack {_stack}"] : Array.Empty<string>(),
            .. volumes.Where(volume => volume.IsTrue("Exists")).Select(volume => $"volume {volume.Text("Name")}"),
            .. steps.Where(step => step.Text("Action") == "update").Select(step => $"{step.Text("Kind")} {step.Text("Name")}"),
        ];
        if (existing.Count > 0 && !_invocation.Flags.IsSet("replace"))
        {
            throw new CliException($"the swarm already has {string.Join(", ", existing)}: pass --replace, which keeps the earlier data, "
                + "or make a staging copy with another --name");
        }
    }

    private void Warn(List<Json> steps)
    {
        List<string> warnings =
        [
            .. _planned.Items("Warnings").Select(warning => warning.Text()), .. _deployment?.Differences() ?? [],
            .. steps.SelectMany(
                step => step.Items("Warnings"), (step, warning) => $"{step.Text("Kind")} {step.Text("Name")}: {warning.Text()}"),
            .. (IsOnlyVolumes ? [] : _archive.Manifest.Items("Excluded")).Select(name => $"the archive does not have {name.Text()}"),
        ];
        if (_archive.Manifest.Items("Identities").Count > 0 && !ManagerLevels.AllHave(_context.Client, Protocol.FeatureLevel.Identities))
        {
            warnings.Add(
                "a manager of an earlier release gives the tasks new host names and addresses: upgrade it if the data needs its own");
        }

        warnings.ForEach(warning => _context.Error.WriteLine($"warning: {warning}"));
    }

    private void Prepare(Interruption interruption)
    {
        try
        {
            interruption.Allow(
                () => _archive.ReadParts(_parts.AddVolume, IsOnlyVolumes ? null : _parts.AddImage, IsOnlyVolumes ? null : _parts.AddFiles));
            var now = interruption.Allow(Plan);
            if (!FactsOf(now).SequenceEqual(FactsOf(_planned)))
            {
                throw new CliException($"another command has changed the stack {_stack} or its volumes meanwhile: try again");
            }

            _deployment?.Plan();
            _deployment?.RecordPresent();
            _paused.Stop(now.Items("Active").ConvertAll(name => name.Text()), interruption);
            interruption.Allow(_parts.CheckVolumes);
            _parts.TagImages();
            if (_stack != Original && !IsOnlyVolumes)
            {
                _context.Client.Post(StackTurn.PathOf(_stack, "record-copy"), _archive.Manifest.ToNode());
            }

            _paused.KeepStopped();
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            _paused.Resume();
            throw Failures.With(error, StackBackupCommands.NothingRestored);
        }
    }

    private Json? Commit()
    {
        try
        {
            _parts.InstallVolumes();
            RestoreIdentities();
            if (_deployment is not null)
            {
                return _deployment.Commit();
            }
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            // The volumes may now be of two times, so no task may start.
            var start = IsOnlyVolumes && _paused.Names.Count > 0
                ? $", and then `swarm service start {string.Join(' ', _paused.Names)}`" : "";
            throw Failures.With(error, $"The restore is incomplete, and its services stay stopped. Run it again with --replace{start}.");
        }

        _paused.Resume();
        return null;
    }

    /// <summary>It comes before the networks are created, which get their earlier subnets by it.</summary>
    private void RestoreIdentities()
    {
        if (_planned.Items("Identities") is { Count: > 0 } identities)
        {
            var request = new JsonObject().With("Identities", identities.Select(identity => identity.Text()));
            _context.Client.Post(StackTurn.PathOf(_stack, "identities"), request);
        }
    }

    private void AwaitServices(List<string> names)
    {
        foreach (var name in _invocation.Flags.IsSet("detach") ? [] : names)
        {
            ServiceProgress.Wait(_context, name, _invocation.Flags.IsSet("quiet"));
        }

        _planned.Items("Volumes")
            .ForEach(volume => _context.Out.WriteLine($"Restored volume {volume.Text("Name")} on {volume.Text("Node")}."));
    }

    private void AwaitDeployment(Json answer)
    {
        DeploymentWatch.Report(_invocation, answer);
        if (_stack != Original)
        {
            var isProject = _deployment!.Specs.Exists(spec => spec.At("Labels", Grammar.Labels.KnownLabels.ProjectGroup.Name).Exists);
            _context.Out.WriteLine($"{_stack} is a stopped copy of {Original}, without its ports and proxy routes. Start it with "
                + (isProject ? $"`swarm project -p {_stack} up -d` in the project's folder." : "`swarm service start`."));
            return;
        }

        if (!_invocation.Flags.IsSet("detach"))
        {
            var timeout = StackDeployment.TimeoutOf(_invocation.Flags);
            DeploymentWatch.Wait(_invocation, _stack, answer, timeout);
            ImageCopyProgress.Wait(_context, _deployment!.Specs, timeout);
        }

        _context.Out.WriteLine($"Restored {StackBackupCommands.Summary(_archive.Manifest)}.");
    }
}
