using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using SwarmNet.Engine.Containers.Confinement;
using SwarmNet.Engine.Containers.Shim;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

// From start to end.
public sealed partial class ContainerEngine
{
    private readonly Lock _loading = new();
    private bool _hasLoadedAppArmor;

    /// <inheritdoc />
    public async Task StartAsync(string id, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        container.Restarting?.Cancel();
        try
        {
            await StartAsync(container, isByPolicy: false, cancellationToken);
        }
        catch (ContainerException) when (container is { File.Config.Host.AutoRemove: true, Process: null, IsToBeRemoved: false, IsLeaving: false })
        {
            // There will be no end after which it is removed, and a client may wait for that.
            await RemoveAsync(id, force: true, CancellationToken.None);
            throw;
        }
    }

    /// <inheritdoc />
    public async Task<bool> WaitUntilHealthyAsync(string id, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        if (container.Health is not { } health)
        {
            return true;
        }

        await Task.WhenAny(health.Healthy, health.Unhealthy, container.Supervision!).WaitAsync(cancellationToken);
        return !health.Unhealthy.IsCompleted;
    }

    /// <inheritdoc />
    public async Task<bool> WaitUntilUnhealthyAsync(string id, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        if (container.Supervision is { } supervision)
        {
            await Task.WhenAny(supervision, container.Health?.Unhealthy ?? supervision).WaitAsync(cancellationToken);
            return !supervision.IsCompleted;
        }

        return false;
    }

    /// <inheritdoc />
    public async Task StopAsync(string id, TimeSpan? grace, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        container.Change(static file => file with { IsStopped = true });
        container.Restarting?.Cancel();
        if (container is not { Process: { } process, Supervision: { IsCompleted: false } supervision })
        {
            return;
        }

        container.Health?.Dispose();
        process.GiveUpMounting();
        try
        {
            await process.StartedAsync(cancellationToken);
        }
        catch (ContainerException)
        {
            // Never ran; its end is being recorded.
        }

        Signal(container, container.File.StopSignal);
        if (container.IsPaused)
        {
            await PauseAsync(id, false, cancellationToken);
        }

        try
        {
            await supervision.WaitAsync(grace ?? container.File.Config.Spec.StopGracePeriod?.ToTimeSpan() ?? _options.DefaultStopGrace, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            Signal(container, SIGKILL);
            await supervision.WaitAsync(cancellationToken);
        }

        Tell("stop", container);
    }

    /// <inheritdoc />
    public void Kill(string id, int signal)
    {
        var container = _containers.Get(id);
        if (!Signal(container, signal))
        {
            throw new ContainerException($"cannot kill container: {id}: container {id} is not running", ContainerError.Conflict);
        }
    }

    /// <inheritdoc />
    public async Task PauseAsync(string id, bool isPaused, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        if (!container.IsRunning || container.IsPaused == isPaused)
        {
            throw new ContainerException(
                !container.IsRunning ? $"container {id} is not running" : isPaused ? $"container {id} is already paused" : $"container {id} is not paused", ContainerError.Conflict);
        }

        if (!await TryRunAsync(container, [isPaused ? "pause" : "resume"], cancellationToken))
        {
            throw new ContainerException($"container {id} is not running", ContainerError.Conflict);
        }

        container.IsPaused = isPaused;
        Tell(isPaused ? "pause" : "unpause", container);
    }

    /// <inheritdoc />
    public async Task<int> WaitAsync(string id, WaitCondition condition, CancellationToken cancellationToken)
    {
        var container = _containers.Get(id);
        switch (condition)
        {
            case WaitCondition.Removed:
                return await container.Removal.Task.WaitAsync(cancellationToken);
            case WaitCondition.NextExit:
                return await container.NextEnd.WaitAsync(cancellationToken);
            default:
                await (container.Supervision ?? Task.CompletedTask).WaitAsync(cancellationToken);
                return container.File.ExitCode;
        }
    }

    private async Task StartAsync(Container container, bool isByPolicy, CancellationToken cancellationToken)
    {
        await container.Gate.WaitAsync(cancellationToken);
        try
        {
            if (container.Removal.Task.IsCompleted)
            {
                throw ContainerException.NoSuch(container.Id);
            }

            if (container.Process is { HasEnded: false })
            {
                return;
            }

            await (container.Supervision ?? Task.CompletedTask).WaitAsync(cancellationToken);
            if (container.Owner.Length == 0)
            {
                ContainerMaker.SetLinked(container, [.. LinkedVariables(container)]);
                ContainerMaker.Connect(container, await JoinAsync(container, cancellationToken));
            }

            try
            {
                Launch(container, isByPolicy);
            }
            catch
            {
                // There will be no end at which it gives these back.
                _memoryVolumes.Release(container);
                await (container.Owner.Length == 0 ? _networks.LeaveAsync(container.Id, CancellationToken.None) : Task.CompletedTask);
                throw;
            }

            try
            {
                await container.Process!.StartedAsync(cancellationToken);
            }
            catch (ContainerException)
            {
                await container.Supervision!.WaitAsync(cancellationToken);
                throw;
            }
        }
        finally
        {
            container.Gate.Release();
        }

        Tell("start", container);
        WatchHealth(container);
        container.TellStart();
    }

    private void Launch(Container container, bool isByPolicy)
    {
        if (container.IsToBeRemoved)
        {
            throw new ContainerException(ContainerProcess.GivenUp, ContainerError.NotStarted);
        }

        if (container.File.IsFromFormat1)
        {
            // That bundle has other paths for secrets, and leaves it to the shim to fill volumes.
            _maker.Remake(container);
            container.EmptyIo();
            container.Change(static file => file with { IsFromFormat1 = false });
        }

        LoadAppArmor(container);
        VolumeMounts.Write(container, Volumes);
        _memoryVolumes.Hold(container, container.File.MountPoints);
        var log = LogOf(container);
        if (container.File.FinishedAt is not null)
        {
            // Not what a start left that never ended: its shim may be about to begin.
            container.EmptyIo();
        }

        log.BeginRun();
        container.Change(file => file with
        {
            StartedAt = _time.GetUtcNow(),
            FinishedAt = null,
            BootId = _bootId,
            ExitCode = 0,
            Error = "",
            IsOutOfMemory = false,
            IsStopped = false,
            Restarts = isByPolicy ? file.Restarts + 1 : 0,
        });
        container.IsPaused = false;
        var (file, runtime) = (container.File, Runtime());
        var order = new ShimOrder
        {
            Folder = container.Folder,
            Id = file.Id,
            Cgroup = file.Cgroup,
            Layers = _images.Layers.Folder,
            Lower = file.Lower,
            Runtime = runtime.Path,
            RuntimeRoot = runtime.Root,
            NetworkNamespace = file.NetworkNamespace,
            HasTerminal = file.Config.Spec.Tty,
            HasInput = file.Config.Spec.OpenStdin,
            Subpaths = file.Subpaths,
        };
        var program = _options.Shim.Count > 0 ? _options.Shim : ContainerShim.ThisProgram;
        Supervise(container, ContainerProcess.Start(container, program, order, _events, log.Notify, reason => LogWithoutScope(container.Id, reason)));
        if (container.IsToBeRemoved)
        {
            container.Process!.GiveUpMounting();
        }
    }

    private void LoadAppArmor(Container container)
    {
        lock (_loading)
        {
            if (!_hasLoadedAppArmor && !container.File.Config.Host.Privileged && HostConfinement.Current.AppArmorOf(container.File.Config.Spec.Privileges) is not null)
            {
                AppArmorProfile.Load(HostConfinement.Current.AppArmorParser!);
                _hasLoadedAppArmor = true;
            }
        }
    }

    // At construction: a container that was started has a shim, or its exit code, or neither after the machine's restart.
    private void TakeUp(Container container)
    {
        if (container.File is not { StartedAt: not null } file)
        {
            return;
        }

        var log = LogOf(container);
        if (file.FinishedAt is not null || file.BootId != _bootId)
        {
            if (file.FinishedAt is null)
            {
                Record(container, ContainerProcess.ExitCode(container) ?? 255);
            }

            log.TryDrain(isLast: true);
            return;
        }

        if (File.Exists(Path.Combine(container.IoFolder, "shim")))
        {
            Supervise(container, ContainerProcess.Adopt(container, _events, log.Notify));
            container.IsPaused = Cgroups.IsFrozen(file.Cgroup);
            OomScore.Repair(file.Cgroup, file.Config.Spec.OomScoreAdj);
            WatchHealth(container);
            log.Notify();
        }
    }

    private void Supervise(Container container, ContainerProcess process)
    {
        container.Process = process;
        var supervision = Task.Run(() => SuperviseAsync(container, process));
        container.Supervision = supervision;
        if (container.Owner.Length == 0)
        {
            container.IsFollowed = true;
            _ = FollowEndAsync(container, process, supervision);
        }
    }

    private async Task SuperviseAsync(Container container, ContainerProcess process)
    {
        int exitCode;
        try
        {
            exitCode = await process.Ended;
        }
        catch (OperationCanceledException)
        {
            // The engine ends; the container does not.
            return;
        }
        catch (Exception e)
        {
            LogLost(container.Id, e.Message);
            exitCode = 255;
        }

        container.Health?.Dispose();
        if (container.Log?.TryDrain(isLast: true) == false)
        {
            LogNotKept(container.Id);
        }

        await ForgetRunAsync(container);
        TryRemove(() => _memoryVolumes.Release(container));
        Record(container, exitCode);
        process.Dispose();
        Cgroups.RemoveOf(container.File.Cgroup);
        container.TellEnd();
    }

    /// <summary>Takes from the runtime what a shim that was killed has left there: a process perhaps, and the name, which the next start needs.</summary>
    private async Task ForgetRunAsync(Container container)
    {
        if (Directory.Exists(Path.Combine(OciRuntime.RootFolder(_options), container.Id)))
        {
            await Runtime().RunAsync(["delete", "--force", container.Id], CancellationToken.None);
        }
    }

    private void Record(Container container, int exitCode)
    {
        var failure = ContainerProcess.Failure(container) ?? "";
        if (failure.Length > 0 && exitCode is 0 or 1)
        {
            // The runtime's own code; Docker's says why.
            exitCode = RuntimeFailure.ExitCode(failure);
        }

        var isOutOfMemory = File.Exists(Path.Combine(container.IoFolder, "oom"));
        container.Change(file => file with { FinishedAt = _time.GetUtcNow(), ExitCode = exitCode, Error = failure, IsOutOfMemory = isOutOfMemory });
        if (isOutOfMemory)
        {
            Tell("oom", container);
        }

        Tell("die", container, "exitCode", exitCode.ToString(CultureInfo.InvariantCulture));
    }

    private void WatchHealth(Container container)
    {
        if (container.IsRunning && HealthSettings.Of(container.File.Config.Spec.Healthcheck, _images.Find(container.File.ImageId)?.Config.Config?.Healthcheck) is { } settings)
        {
            container.Health = new HealthMonitor(
                settings, (command, cancellation) => ProbeAsync(container, command, cancellation), status => Tell($"health_status: {status}", container), _time);
        }
    }

    /// <summary>Signals the first process; false when it does not run.</summary>
    private bool Signal(Container container, int signal)
    {
        if (container.Process?.Signal(signal) != true)
        {
            return false;
        }

        Tell("kill", container, "signal", signal.ToString(CultureInfo.InvariantCulture));
        return true;
    }

    /// <summary>Gives a running container the limits of its bundle.</summary>
    private async Task ApplyLimitsAsync(Container container, CancellationToken cancellationToken)
    {
        var resources = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(container.Folder, "config.json"), cancellationToken))!["linux"]!["resources"]!.AsObject();
        resources.Remove("devices");
        var path = Path.Combine(container.Folder, "resources.json");
        await File.WriteAllTextAsync(path, resources.ToJsonString(), cancellationToken);
        await TryRunAsync(container, ["update", "--resources", path], cancellationToken);
    }

    /// <summary>Has the runtime do something to a container that runs; false when that has ended meanwhile.</summary>
    private async Task<bool> TryRunAsync(Container container, IReadOnlyList<string> command, CancellationToken cancellationToken)
    {
        var process = container.Process;
        var (exitCode, output) = await Runtime().RunAsync([.. command, container.Id], cancellationToken);
        if (exitCode != 0 && process is { HasExited: false })
        {
            throw new ContainerException($"OCI runtime {command[0]} failed: {output.Trim()}", ContainerError.NotStarted);
        }

        return exitCode == 0;
    }

    [LoggerMessage(4203, LogLevel.Warning, "Container {ContainerId} runs outside of systemd's scopes: {Reason}")]
    private partial void LogWithoutScope(string containerId, string reason);

    [LoggerMessage(4202, LogLevel.Error, "Container {ContainerId}: the last lines of its output could not be written to its log")]
    private partial void LogNotKept(string containerId);

    [LoggerMessage(4201, LogLevel.Error, "Container {ContainerId}: its process could not be watched: {Error}")]
    private partial void LogLost(string containerId, string error);
}
