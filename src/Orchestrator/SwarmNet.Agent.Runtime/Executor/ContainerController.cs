using System.Diagnostics.CodeAnalysis;
using SwarmNet.Agent.Executor.Sidecars;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Templates;
using Step = SwarmNet.Protocol.TaskDetails.Types.Activity;

namespace SwarmNet.Agent.Executor;

/// <summary>One task as a container: prepared, started, watched, stopped and removed through an engine.</summary>
internal sealed class ContainerController(
    ContainerExecutor executor, SwarmTask task, IDependencies dependencies, JoinedNetwork? joined = null) : ITaskController
{
    // A server may open its loopback socket a moment before its other ones.
    private const int ListenerChecks = 4;

    private readonly IOwnedContainers _engine = executor.Engine;
    private readonly INodeNetwork _network = joined ?? (HostNetwork.IsOf(task) ? new HostNetwork(executor.Options.Dns) : executor.Network);
    private readonly CancellationTokenSource _disposed = new();
    private volatile SwarmTask _task = task;
    private volatile string? _id = executor.Engine.OwnedBy(task.Id)?.Id;
    private volatile TaskSandbox? _sandbox;
    private volatile TaskDetails? _progress;
    private string[]? _firstFailedCheck;

    // Runs beside the steps between the sandbox and the process.
    private Task _introduction = Task.CompletedTask;
    private bool _isReleased;
    private bool _hasEmptyNamespace;

    // Begun once: a shutdown is cancelled and called again with each newer desired state, and at the removal.
    private Task<string>? _beforeSignal;

    public ContainerStatus? ContainerStatus =>
        Current is { } container ? new ContainerStatus { ContainerId = container.Id, Pid = container.Pid, ExitCode = container.ExitCode } : null;

    public PortStatus? PortStatus => _sandbox?.Ports;

    public bool IsAlive => Current is { IsRunning: true };

    public string ShutdownTrouble { get; private set; } = "";

    public TaskDetails? Progress => _progress is { Step: Step.Health, HealthLines.Count: 0 } && FirstFailedCheck() is { } lines
        ? new TaskDetails { Step = Step.Health, HealthLines = { lines } }
        : _progress;

    public TaskListeners? Listeners { get; private set; }

    public IVolumeWatch? Volumes => field ??= _task.SlotVolumes is not null && Current is { StartedAt: not null } container
        ? executor.Options.WatchVolumes?.Invoke(_task, container)
        : null;

    IVolumeWatch? ITaskController.Volumes => Volumes;

    OomKills? ITaskController.OomKills => Current is { OomKills: > 0 } container
        ? new OomKills { Count = container.OomKills, BelowMemoryLimit = container.WasBelowMemoryLimit }
        : null;

    private ContainerRecord? Current => _id is { } id ? _engine.Find(id) : null;

    private bool IsPreparedEarly => _task.Identity is { IsPreparedEarly: true } && _engine is ContainerEngine;

    public Task UpdateAsync(SwarmTask task, CancellationToken cancellationToken)
    {
        _task = task;
        return Task.CompletedTask;
    }

    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (Current is { StartedAt: not null })
        {
            return;
        }

        _isReleased = false;

        // Its predecessor may still run, with the addresses that this task will get and on the same volumes.
        var isEarly = IsPreparedEarly && _task.DesiredState == TaskState.Ready;
        try
        {
            // What an earlier try left.
            await DeleteAsync(cancellationToken);
            Begin(Step.Pull);
            var image = await executor.ImageAsync(_task, cancellationToken);
            await AwaitBindSourcesAsync(cancellationToken);
            Begin(Step.Create);
            if (isEarly && !executor.Options.LeavesVolumesAlone(_task))
            {
                return;
            }

            var config = TaskContainer.ConfigOf(_task, executor.Describe(), executor.Dependencies);
            if (joined is not null)
            {
                config = await joined.AwaitOwnerAsync(config, cancellationToken);
            }

            if (executor.Options.BeforeCreate is { } complete)
            {
                config = await complete(_task, config, cancellationToken);
            }

            _id = (await _engine.CreateAsync(config, image, cancellationToken)).Id;
            await ((_engine as ContainerEngine)?.StartShimAsync(_id, cancellationToken) ?? Task.CompletedTask);
            Begin(Step.Network);
            await (isEarly ? TryOutNetworkAsync(_id, cancellationToken) : JoinNetworkAsync(_id, cancellationToken));
            if (_task.DesiredState == TaskState.Ready && joined is null)
            {
                await CreateAheadAsync(_id, isAwaited: isEarly, cancellationToken);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            await LeaveNetworkAsync(CancellationToken.None);
            await DeleteAsync(CancellationToken.None);
            Throw(e);
        }
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // It has no container yet, or an earlier release has connected that with addresses that may have changed since.
        if (IsPreparedEarly && _sandbox is null && Current is null or { StartedAt: null, Endpoints.Count: > 0 })
        {
            await LeaveNetworkAsync(cancellationToken);
            await PrepareAsync(cancellationToken);
        }

        if (IsPreparedEarly && _sandbox is null && !_hasEmptyNamespace && Current is { StartedAt: null })
        {
            // An earlier daemon may have left an empty namespace, which must not pass for a complete sandbox.
            await _network.RemoveSandboxAsync(_task.Id, cancellationToken);
        }

        var container = Prepared();
        if (container.FinishedAt is not null)
        {
            return;
        }

        _isReleased = false;
        try
        {
            Begin(Step.Network);
            if (_sandbox is null)
            {
                await JoinNetworkAsync(container.Id, cancellationToken);
            }

            await _network.ProtectAsync(_task.Id, cancellationToken);
            await AwaitBindSourcesAsync(cancellationToken);
            Begin(Step.Start);
            if (executor.Options.BeforeStart is { } beforeStart && !container.IsRunning)
            {
                await beforeStart(_task, cancellationToken);
            }

            await TakeLayerAsync(container, cancellationToken);
            executor.Dependencies.Write(_task, executor.Describe(), dependencies);
            if (ReplicaNames.IsReachedEarly(_task))
            {
                await _network.AnnounceStartAsync(_task.Id, cancellationToken);
            }

            await _introduction.WaitAsync(cancellationToken);
            await _engine.StartAsync(container.Id, cancellationToken);
            if (ReplicaNames.IsAlwaysReached(_task.Spec))
            {
                await _network.EnableServiceAsync(_task.Id, cancellationToken);
            }
        }
        catch (Exception e) when (e is ContainerException or TaskException { IsTemporary: false })
        {
            await LeaveNetworkAsync(cancellationToken);
            Throw(e);
        }

        Begin(Step.Health);
        var isChecked = _task.Spec.Container.Healthcheck is not null || Current is { Health.Length: > 0 };
        if (!await _engine.WaitUntilHealthyAsync(container.Id, cancellationToken))
        {
            await (_task.Lineage?.MayStartSlowly == true
                ? AwaitSlowStartAsync(cancellationToken)
                : StopUnhealthyAsync(container.Id, cancellationToken));
        }

        if (Current is { IsRunning: true, Health.Length: > 0 } healthy && _sandbox is { NamespacePath.Length: > 0 } sandbox)
        {
            await CheckListenersAsync(healthy, sandbox, cancellationToken);
        }

        if (Current is { IsRunning: true })
        {
            await _network.EnableServiceAsync(_task.Id, cancellationToken);
            await AwaitBalancersAsync(cancellationToken);
        }
        else if (isChecked && await WaitAsync(cancellationToken) is not 0 and var exitCode)
        {
            // It never served. Were it reported as running first, an update would stop the task that it is to replace.
            throw new TaskException(TaskStateMachine.NonZeroExit(exitCode));
        }
    }

    public async Task<int> WaitAsync(CancellationToken cancellationToken)
    {
        var container = Prepared();
        if (_sandbox is null && container.IsRunning)
        {
            await TakeUpAsync(container.Id, cancellationToken);
        }

        if (await _engine.WaitUntilUnhealthyAsync(container.Id, cancellationToken))
        {
            await (ReplicaNames.IsAlwaysReached(_task.Spec)
                ? ToleratedHealth.WatchAsync(_task, () => Current, executor, cancellationToken)
                : StopUnhealthyAsync(container.Id, cancellationToken));
        }

        await LeaveNetworkAsync(cancellationToken);
        var ended = Prepared();
        return ended.Error switch
        {
            "" => ended.ExitCode,

            // The shim has one deadline, and does not know which label has set it.
            Engine.Containers.Shim.ShimDeadlines.Fenced
                when Grammar.Labels.KnownLabels.FenceAfter.TextIn(_task.Spec.Container.Labels) is not null =>
                throw new TaskException("killed by its fence: its node's daemon did not reach the managers in time"),
            Engine.Containers.Shim.ShimDeadlines.Fenced => throw new TaskException(ended.Error),
            _ => throw new TaskException($"starting container failed: OCI runtime: {ended.Error}"),
        };
    }

    Task? ITaskController.WaitForOomKillAsync(long known, CancellationToken cancellationToken) =>
        _engine is ContainerEngine own && _id is { } id ? own.WaitForOomKillAsync(id, known, cancellationToken) : null;

    public async Task ShutdownAsync(CancellationToken cancellationToken)
    {
        if (Current is ({ StartedAt: not null, FinishedAt: null } or { State: ContainerState.Restarting }) and var container)
        {
            await executor.SharedNetworks.CloseAsync(container, cancellationToken);
            try
            {
                await _network.DisableServiceAsync(_task.Id, cancellationToken);
                ShutdownTrouble = await (_beforeSignal ??= BeforeSignalAsync(container.Id, _disposed.Token)).WaitAsync(cancellationToken);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                ShutdownTrouble = $"stopped without draining: {e.Message}";
            }

            await _engine.StopAsync(container.Id, null, cancellationToken);
        }

        await LeaveNetworkAsync(cancellationToken);

        // One that was only prepared has no log and no files to look at.
        if (Current is { StartedAt: null })
        {
            await DeleteAsync(cancellationToken);
        }
    }

    public Task ReleaseAsync(CancellationToken cancellationToken) =>
        _isReleased ? Task.CompletedTask : LeaveNetworkAsync(cancellationToken);

    public async Task RemoveAsync(CancellationToken cancellationToken)
    {
        await ShutdownAsync(cancellationToken);
        if (Volumes is { } volumes && !await volumes.TryDetachAsync() && _id is { } id && _engine is IVolumeSparing engine)
        {
            await engine.RemoveWithoutVolumesAsync(id, cancellationToken);
            _id = null;
        }

        await DeleteAsync(cancellationToken);
    }

    public async Task<TaskDetails?> DescribeEndAsync() => Current is { } container ? await ContainerEnd.DescribeAsync(_engine, container, executor.Time) : null;

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        await Task.WhenAll(_introduction, _beforeSignal ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private ContainerRecord Prepared() => Current ?? throw new TaskException("the task's container is gone");

    private void Begin(Step step, string path = "") => _progress = new TaskDetails { Step = step, StepPath = path };

    /// <summary>
    /// A share whose server is gone blocks whoever touches it. Here that costs one thread, holds no lock of the engine, and the task can
    /// still be stopped.
    /// </summary>
    private async Task AwaitBindSourcesAsync(CancellationToken cancellationToken)
    {
        foreach (var path in _task.Spec.Container.Mounts.Where(mount => mount.Type == Mount.Types.MountType.Bind).Select(m => m.Source))
        {
            Begin(Step.BindSource, path);
            await OwnThread.RunAsync(() => Path.Exists(path))
                .WaitAsync(cancellationToken);
        }
    }

    /// <summary>The managers may have given the predecessor up while this node was cut off, so it can still be stopping.</summary>
    private async Task TakeLayerAsync(ContainerRecord container, CancellationToken cancellationToken)
    {
        if (_engine is ContainerEngine own && container is { StartedAt: null, Config.LayerOwner: not null }
            && !await own.KeptLayers.TryTakeAsync(container.Id, cancellationToken))
        {
            throw new TaskException("the container whose files it takes over is still running", isTemporary: true);
        }
    }

    [DoesNotReturn]
    private static void Throw(Exception e) => throw (e as TaskException ?? new TaskException(e.Message, isTemporary: e is ContainerException { Error: ContainerError.Unavailable }, e));

    /// <summary>
    /// Once a successor is reported as running, the leader stops other tasks. That can reach a node sooner than gossip does,
    /// and would leave it without any task of the service.
    /// </summary>
    private async Task AwaitBalancersAsync(CancellationToken cancellationToken)
    {
        if (_task.Lineage is not { Generation: > 1 })
        {
            return;
        }

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1), executor.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        await _network.ConfirmEnabledAsync(_task.Id, either.Token);
    }

    private async Task<string> BeforeSignalAsync(string id, CancellationToken cancellationToken)
    {
        var stopping = new StoppingTask(_task, _network, executor.Time, executor.Options.Logger)
        {
            DrainDelay = _task.Networks.Count > 0 ? executor.Options.DrainDelay : TimeSpan.Zero,
            IsRunning = () => Current is { IsRunning: true },
            IsNodeGoing = () => executor.IsGoing,
            RunAsync = (request, token) => _engine.RunAsync(id, request, token),
        };
        if (executor.Options.BeforeSignal is { } instead)
        {
            return await instead(stopping, cancellationToken);
        }

        await Task.Delay(stopping.DrainDelay, executor.Time, cancellationToken);
        return "";
    }

    // After a restart of the daemon: what a new process must know again of a container that never stopped.
    private async Task TakeUpAsync(string id, CancellationToken cancellationToken)
    {
        try
        {
            _sandbox = await _network.CreateSandboxAsync(WithHostname(), id, cancellationToken);
            await _network.EnableServiceAsync(_task.Id, cancellationToken);
        }
        catch (TaskException e)
        {
            // The network may still wait for a manager: that is no reason to fail a task that runs.
            throw new TaskException(e.Message, isTemporary: true, e);
        }
    }

    /// <summary>The task with the host name that its container has, which is one of its names on its networks.</summary>
    private SwarmTask WithHostname()
    {
        var named = _task.Clone();
        if (named.Spec.Container is { } spec && spec.Hostname.Contains('{', StringComparison.Ordinal))
        {
            spec.Hostname = new TaskTemplate(named, executor.Describe()).Expand(spec.Hostname);
        }

        return named;
    }

    private async Task JoinNetworkAsync(string id, CancellationToken cancellationToken)
    {
        var sandbox = await _network.CreateSandboxAsync(WithHostname(), id, cancellationToken);
        _sandbox = sandbox;
        _introduction = _network.IntroduceAsync(_task.Id, _disposed.Token);
        var seen = TaskContainer.SandboxOf(_task, sandbox) with { OwnHosts = [.. executor.Options.OwnHosts(_task)] };
        await _engine.ConnectAsync(id, seen, cancellationToken);
    }

    /// <summary>A predecessor on another node runs on if this one cannot give the task its networks or its host ports.</summary>
    private async Task TryOutNetworkAsync(string id, CancellationToken cancellationToken)
    {
        if (_engine.OwnedBy(_task.Lineage.MovedFrom) is null)
        {
            await _network.CreateSandboxAsync(WithHostname(), id, cancellationToken);
            await _network.RemoveSandboxAsync(_task.Id, cancellationToken);
        }
    }

    /// <summary>Has the runtime create the container while the task waits, so that its start only has to run the program.</summary>
    /// <param name="id">The container.</param>
    /// <param name="isAwaited">Whether a predecessor runs until this task is ready.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    private async Task CreateAheadAsync(string id, bool isAwaited, CancellationToken cancellationToken)
    {
        if (_engine is not ContainerEngine own || !own.CanCreateAhead(id))
        {
            return;
        }

        try
        {
            executor.Dependencies.Write(_task, executor.Describe(), dependencies);
            if ((_sandbox?.NamespacePath ?? await _network.CreateNamespaceAsync(_task.Id, cancellationToken)) is { Length: > 0 } path)
            {
                _hasEmptyNamespace = _sandbox is null;
                var creation = await own.BeginCreationAsync(id, path, cancellationToken);
                await (isAwaited ? creation.WaitAsync(cancellationToken) : Task.CompletedTask);
            }
        }
        catch (Exception e) when (e is TaskException or ContainerException)
        {
            // The start does all of this again, and reports what is still wrong.
        }
    }

    private async Task LeaveNetworkAsync(CancellationToken cancellationToken)
    {
        if (NetworkSharing.IsOwner(_task.Spec.Container) && _sandbox is { } shared)
        {
            Engine.Networks.Egress.Cut(shared.NamespacePath);
        }

        await _network.DisableServiceAsync(_task.Id, cancellationToken);
        await _network.RemoveSandboxAsync(_task.Id, cancellationToken);
        (_sandbox, _hasEmptyNamespace) = (null, false);
        executor.Dependencies.Remove(_task.Id);
        executor.ForgetImage(_task.Id);
        _isReleased = true;
    }

    private async Task DeleteAsync(CancellationToken cancellationToken)
    {
        if (Current is { } container)
        {
            await _engine.RemoveAsync(container.Id, force: true, cancellationToken);
        }

        _id = null;
    }

    /// <summary>Notes where a healthy task listens, or fails it before it gets clients that it would refuse.</summary>
    private async Task CheckListenersAsync(ContainerRecord container, TaskSandbox sandbox, CancellationToken cancellationToken)
    {
        for (var check = 1; ; check++)
        {
            var listeners = HealthyListeners.Of(_task, NetworkProbe.ListenersIn(sandbox.NamespacePath));
            if (HealthyListeners.Regression(_task, listeners) is not { } error)
            {
                listeners.IsCheckRedirected = container.HealthProbes is [.., var last] && NetworkProbe.IsRedirect(last);
                Listeners = listeners;
                return;
            }

            if (check == ListenerChecks)
            {
                await executor.SharedNetworks.CloseAsync(container, cancellationToken);
                await _engine.StopAsync(container.Id, null, cancellationToken);
                await LeaveNetworkAsync(cancellationToken);
                throw new TaskException(error);
            }

            await Task.Delay(TimeSpan.FromSeconds(1), executor.Time, cancellationToken);
        }
    }

    private Task AwaitSlowStartAsync(CancellationToken cancellationToken) => SlowStart.WaitAsync(
        () => Current is { IsRunning: true, Health: not "healthy" },
        () => _progress = new TaskDetails
        {
            Step = Step.Health,
            Obstacle = TaskErrors.Overdue,
            HealthLines = { _progress?.HealthLines is [_, ..] told ? told : LastProbeLines() },
        },
        executor.Time,
        cancellationToken);

    private string[] LastProbeLines() => Current?.HealthProbes is [.., var last] ? LinesOf(last) : [];

    /// <summary>It is kept, because output that differs from check to check would be reported again each time.</summary>
    private string[]? FirstFailedCheck() =>
        _firstFailedCheck ??= Current is { Health: not "healthy", HealthProbes: [{ ExitCode: not 0 } failed, ..] } ? LinesOf(failed) : null;

    private static string[] LinesOf(HealthProbe probe) =>
        probe.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries) is [_, ..] lines ? lines
            : [$"exit code {probe.ExitCode}, and no output"];

    private async Task StopUnhealthyAsync(string id, CancellationToken cancellationToken)
    {
        await _network.DisableServiceAsync(_task.Id, cancellationToken);
        await executor.SharedNetworks.CloseAsync(Prepared(), cancellationToken);
        await _engine.StopAsync(id, null, cancellationToken);
        await LeaveNetworkAsync(cancellationToken);
        throw new TaskException($"{TaskStateMachine.NonZeroExit(Prepared().ExitCode)}: dockerexec: unhealthy container");
    }
}
