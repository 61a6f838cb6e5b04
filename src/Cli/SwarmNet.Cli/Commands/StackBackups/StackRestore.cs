using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Planning;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>
/// One run of <c>stack restore</c>. It plans, stages and verifies everything beside the running stack. Then it pauses the services, and
/// hands the rest over to the leader.
/// </summary>
internal sealed class StackRestore
{
    private readonly Invocation _invocation;
    private readonly CliContext _context;
    private readonly BackupReader _archive;
    private readonly string _stack;

    // The archive's, with only the volumes that are asked for.
    private readonly StackManifest _manifest;
    private readonly PlannedRestore _planned;
    private readonly Dictionary<string, PlannedVolume> _targets;
    private readonly RestoredDeployment _deployment;
    private readonly StagedParts _parts;
    private readonly RestoreWatch _watch;
    private ulong _basis;

    // Set once the leader has been asked to finish.
    private string? _restoreId;

    /// <summary>Changes nothing. Throws all that can be known from the archive's head.</summary>
    public StackRestore(Invocation invocation, BackupReader archive)
    {
        (_invocation, _context, _archive, _manifest) = (invocation, invocation.Context, archive, archive.Manifest);
        _stack = invocation.Flags.Text("name").OrNull() ?? Original;
        if (IsOnlyVolumes)
        {
            _manifest = _manifest with { Volumes = [.. invocation.Flags.List("volume").Select(VolumeOf).Distinct()], Project = [] };
        }

        _planned = Plan();
        _targets = _manifest.Volumes.Select(one => one.Name).Zip(_planned.Volumes).Where(one => one.Second.NodeID is not null)
            .ToDictionary();
        _deployment = new(invocation, _stack, _manifest, _planned);
        var steps = _deployment.Plan().Steps;
        RefuseExisting(steps);
        RehearseEarly();
        Warn(steps);
        _parts = new(invocation, _stack, _targets);
        _watch = new(_context, _stack);
    }

    private string Original => _archive.Manifest.Stack;

    private bool IsOnlyVolumes => _invocation.Flags.Changed("volume");

    public void Run()
    {
        StageAndHandOver();
        var status = _watch.Await(_restoreId!);
        status.Volumes.FindAll(volume => volume.Replaced is not null).ForEach(ReportEarlierData);
        var failure = status.State switch
        {
            RestoreState.Stuck => $"{status.Failure}\nThe restore is incomplete, and its services are stopped. "
                + "The leader goes on trying, so correct the cause, and see `swarm why` before you restore again.",
            RestoreState.Abandoned => $"the restore is incomplete, because {_stack} was removed or started: run it again with --replace",
            _ when status.Failure.Length > 0 => $"the volumes are restored, but not all services have started: {status.Failure}",
            _ => null,
        };
        if (failure is not null)
        {
            throw new CliException(failure);
        }

        if (_deployment.Specs.Count == 0)
        {
            AwaitServices(status.Steps);
        }
        else
        {
            AwaitDeployment(new() { Number = (long)status.Number, Steps = status.Steps });
        }
    }

    /// <summary>What other commands must not change while the archive is read.</summary>
    private static IEnumerable<string> FactsOf(PlannedRestore planned) =>
    [
        $"{planned.Basis} {planned.TakesOver}", .. planned.Existing, .. planned.Volumes.Select(volume => volume.Exists ? $"{volume}" : ""),
        .. planned.Networks.Concat(planned.Secrets).Concat(planned.Configs).Select(one => $"{one.IsShared}"),
    ];

    private VolumePart VolumeOf(string word)
    {
        var all = _archive.Manifest.Volumes;
        var names = all.Select(volume => volume.Name).DefaultIfEmpty("none");
        return all.Find(volume => volume.Name == word) ?? all.Find(volume => BackupManifest.Means(word, Original, volume.Name))
            ?? throw new CliException($"the archive has no volume {word}. It has: {string.Join(", ", names)}");
    }

    /// <summary>Without <c>hands-over</c>, the leader would refuse to plan while a restore is unfinished.</summary>
    private PlannedRestore Plan() => _context.Client.Call(
        BackupCalls.PlanRestore, new(_stack, IsOnlyVolumes, _invocation.Flags.IsSet("drop-constraints"), HandsOver: true),
        BackupFormat.WithoutData(_manifest));

    private void RefuseExisting(List<PlanStep> steps)
    {
        List<string> existing =
        [
            .. !IsOnlyVolumes && _planned.Existing.Count > 0 ? [$"the stack {_stack}"] : Array.Empty<string>(),
            .. _targets.Values.Where(volume => volume.Exists).Select(volume => $"volume {volume.Name}"),
            .. steps.Where(step => step.IsUpdate).Select(step => $"{step.Kind} {step.Name}"),
        ];
        if (existing.Count > 0 && !_invocation.Flags.IsSet("replace"))
        {
            throw new CliException($"the swarm already has {string.Join(", ", existing)}: pass --replace, which keeps the earlier data, "
                + "or make a staging copy with another --name");
        }
    }

    /// <summary>Spares the upload of an archive that is going to be refused.</summary>
    private void RehearseEarly()
    {
        try
        {
            _deployment.Rehearse();
        }
        catch (EngineException error) when (error.Code == ErrorCode.VolumeBusy)
        {
            // That may pass during the upload, after which the leader is asked again.
        }
    }

    private void Warn(List<PlanStep> steps)
    {
        List<string> warnings =
        [
            .. _planned.Warnings, .. _deployment.Differences(),
            .. steps.Where(step => !step.IsRemoval || !_deployment.LeftOut.Contains(step.Name))
                .SelectMany(step => step.Warnings, (step, warning) => $"{step.Kind} {step.Name}: {warning}"),
            .. (IsOnlyVolumes ? [] : _manifest.Excluded).Where(name => !Engine.Volumes.SetAsideNames.Matches(name))
                .Select(name => $"the archive does not have {name}"),
        ];
        if (_manifest.MixedVolumes is { } mixed)
        {
            warnings.Add($"the archive {mixed.Describe()}");
        }

        warnings.ForEach(warning => _context.Error.WriteLine($"warning: {warning}"));
    }

    private void StageAndHandOver()
    {
        using var interruption = new Interruption(_context);
        try
        {
            interruption.Allow(
                () => _archive.ReadParts(_parts.AddVolume, IsOnlyVolumes ? null : _parts.AddImage, IsOnlyVolumes ? null : _parts.AddFiles));
            var paused = new PausedServices(_context, _stack, PauseRequest.ForRestore, interruption);
            paused.Run(() => interruption.Allow(PlanAgain), () => HandOver(paused.Lease));
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            // The pause has ended, so the leader either has the restore or will never take it.
            if (_restoreId is null || _watch.Ask().ID != _restoreId)
            {
                _parts.DiscardVolumes();
                throw Failures.With(error, StackBackupCommands.NothingRestored);
            }
        }
    }

    private PauseRequest PlanAgain()
    {
        var now = Plan();
        if (!FactsOf(now).SequenceEqual(FactsOf(_planned)))
        {
            throw new CliException($"another command has changed the stack {_stack} or its volumes meanwhile: try again");
        }

        _deployment.Plan();
        Failures.Retry(_context, _deployment.Rehearse);
        _basis = _deployment.RecordPresent();
        return new() { Services = now.Active, Volumes = [.. _targets.Values.Select(volume => volume.Name)] };
    }

    private void HandOver(PauseLease lease)
    {
        _parts.TagImages();
        if (_stack != Original && !IsOnlyVolumes)
        {
            _context.Client.Call(BackupCalls.RecordCopy, _stack, BackupFormat.WithoutData(_manifest));
        }

        var mixed = IsOnlyVolumes ? null : _manifest.MixedVolumes?.Renamed(name => _targets.GetValueOrDefault(name)?.Name);
        var request = _deployment.Request() with { Basis = _basis, Volumes = [.. _parts.Volumes], MixedVolumes = mixed };
        _restoreId = lease.Id;
        Failures.Retry(_context, () => _context.Client.Call(BackupCalls.HandOverRestore, lease.Target, request));
        lease.Forget();
    }

    private void ReportEarlierData(StagedVolume volume)
    {
        var target = _targets.Values.First(one => one.Name == volume.Name);
        if (target.LeftOn is { } node)
        {
            _context.Out.WriteLine($"The earlier data of {volume.Name} stays on {node}, as a released copy.");
        }
        else if (volume.Replaced is { Length: > 0 } old)
        {
            _context.Out.WriteLine(target.LostOn is { } lost
                ? $"The latest data of {volume.Name} was lost with {lost}. An older copy is now in the volume {old}."
                : $"The earlier data of {volume.Name} is now in the volume {old}.");
        }
    }

    private RestoreWait NewWait() => new(_context.Client.ServicesIn(_stack));

    private void AwaitService(string name)
    {
        try
        {
            ServiceProgress.Wait(_context, name, _invocation.Flags.IsSet("quiet"));
        }
        catch (CliException failure) when (failure.ExitCode == 1)
        {
            if (!NewWait().IsOptional(name))
            {
                throw;
            }

            _context.Error.WriteLine($"Warning: service {name}: {failure.Message}");
        }
    }

    private void AwaitServices(List<ServiceStep> services)
    {
        foreach (var service in _invocation.Flags.IsSet("detach") ? [] : services)
        {
            AwaitService(service.Name);
        }

        _targets.Values.ToList().ForEach(volume => _context.Out.WriteLine($"Restored volume {volume.Name} on {volume.Node}."));
        if (!IsOnlyVolumes)
        {
            _context.Out.WriteLine(_planned.Existing.Count == 0
                ? $"{Original} was down at its backup, so the archive has no services. Deploy {_stack} from its files."
                : $"{Original} was down at its backup, so the services and their read-only files stay as they are.");
        }
    }

    private void AwaitDeployment(CommitAnswer answer)
    {
        DeploymentWatch.Report(_invocation, answer);
        if (_stack != Original)
        {
            var isProject = _deployment.Specs.Exists(SpecParts.IsOfUp);
            _context.Out.WriteLine($"{_stack} is a stopped copy of {Original}, without its ports and proxy routes. Start it with "
                + (isProject ? $"`swarm up -p {_stack} --reset-scale` in the project's folder." : "`swarm service start`."));
            return;
        }

        if (!_invocation.Flags.IsSet("detach"))
        {
            var timeout = Deployment.TimeoutOf(_invocation.Flags);
            DeploymentWatch.Wait(_invocation, _stack, answer, timeout, NewWait());
            ImageCopyProgress.Wait(_context, _deployment.Specs, timeout);
        }

        var restored = _manifest with { Volumes = _manifest.Volumes.FindAll(volume => _targets.ContainsKey(volume.Name)) };
        _context.Out.WriteLine($"Restored {StackBackupCommands.Summary(restored)}.");
    }
}
