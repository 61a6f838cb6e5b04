using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Protocol;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>Starts and stops containers, and applies the restart policy or the automatic removal of standalone ones when they exit.</summary>
internal sealed partial class ContainerLifecycle(
    ContainerEngineOptions options,
    ContainerMaker maker,
    ContainerTable containers,
    ContainerVolumes volumes,
    ContainerNetworking networking,
    ContainerSupervisor supervisor,
    ContainerRemoval removal,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping)
{
    public async Task StartAsync(Container container, CancellationToken cancellationToken)
    {
        container.Restarting?.Cancel();
        try
        {
            await StartOnceAsync(container, isByPolicy: false, cancellationToken);
        }
        catch (ContainerException) when (container is { File.Config.Host.AutoRemove: true, Process: null, IsToBeRemoved: false, IsLeaving: false })
        {
            // There will be no end after which it is removed, and a client may wait for that.
            await removal.RemoveAsync(container.Id, force: true, withVolumes: true, CancellationToken.None);
            throw;
        }
    }

    public async Task StopAsync(Container container, TimeSpan? grace, CancellationToken cancellationToken)
    {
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

        supervisor.Signal(container, container.File.StopSignal);
        if (container.IsPaused)
        {
            await supervisor.PauseAsync(container, false, cancellationToken);
        }

        try
        {
            // A timer cannot wait for much more than 49 days.
            var limit = grace ?? container.File.Config.Spec.StopGracePeriod?.ToTimeSpan() ?? options.DefaultStopGrace;
            await supervision.WaitAsync(limit.TotalDays > 49 ? Timeout.InfiniteTimeSpan : limit, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            supervisor.Signal(container, SIGKILL);
            await supervision.WaitAsync(cancellationToken);
        }

        containers.Publish("stop", container);
    }

    public void Kill(string id, int signal)
    {
        var container = containers.Get(id);
        if (!supervisor.Signal(container, signal))
        {
            throw new ContainerException($"cannot kill container: {id}: container {id} is not running", ContainerError.Conflict);
        }
    }

    public async Task UpdateAsync(string id, ResourceRequirements? resources, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken)
    {
        var container = containers.Get(id);
        await container.Gate.WaitAsync(cancellationToken);
        var before = container.File.Config;
        try
        {
            container.Change(file => file with { Config = file.Config with { Resources = resources ?? file.Config.Resources, Host = change(file.Config.Host) } });
            maker.Remake(container);
            if (container.IsRunning)
            {
                await supervisor.ApplyLimitsAsync(container, cancellationToken);
            }
        }
        catch
        {
            container.Change(file => file with { Config = before });
            throw;
        }
        finally
        {
            container.Gate.Release();
        }

        containers.Publish("update", container);
    }

    /// <summary>What ended while no engine was there, for example with the machine.</summary>
    public async Task ResumeAsync(CancellationToken cancellationToken)
    {
        foreach (var container in containers.All.Where(c => c.Owner.Length == 0).OrderBy(c => c.File.Created).ToList())
        {
            try
            {
                await ResumeAsync(container, cancellationToken);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                // One that cannot be helped keeps no other from running, and no daemon from starting.
                LogNotResumed(container.Id, e.Message);
            }
        }
    }

    public async Task FollowEndAsync(Container container)
    {
        if (container is not { Owner: "", Process: { } ended, Supervision: { } supervision })
        {
            return;
        }

        await supervision.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stopping.IsCancellationRequested)
        {
            return;
        }

        await container.Gate.WaitAsync();
        try
        {
            if (container.Process != ended || container.Removal.Task.IsCompleted)
            {
                return;
            }

            await networking.LeaveAsync(container);
            if (container.File.Config.Host.AutoRemove)
            {
                await removal.DeleteAsync(container);
                return;
            }
        }
        catch (Exception e) when (e is ContainerException or LinuxException or IOException)
        {
            LogNotCleared(container.Id, e.Message);
        }
        finally
        {
            container.Gate.Release();
        }

        var restart = RestartDecision.After(container.File) is { } delay ? RestartAsync(container, delay) : Task.CompletedTask;
        container.IsFollowed = false;
        await restart;
    }

    private async Task StartOnceAsync(Container container, bool isByPolicy, CancellationToken cancellationToken)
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
            await networking.JoinAsync(container, cancellationToken);
            try
            {
                Launch(container, isByPolicy);
            }
            catch
            {
                // There will be no end at which it gives these back.
                volumes.Release(container);
                await networking.LeaveAsync(container);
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

        containers.Publish("start", container);
        supervisor.WatchHealth(container);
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
            maker.Remake(container);
            container.EmptyIo();
            container.Change(static file => file with { IsFromFormat1 = false });
        }

        supervisor.Launch(container, isByPolicy);
        _ = FollowEndAsync(container);
    }

    private async Task RestartAsync(Container container, TimeSpan delay)
    {
        using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        container.Restarting = cancelled;
        try
        {
            while (!container.Removal.Task.IsCompleted)
            {
                await Task.Delay(delay, time, cancelled.Token);
                try
                {
                    await StartOnceAsync(container, isByPolicy: true, cancelled.Token);
                    return;
                }
                catch (Exception e) when (e is ContainerException or LinuxException or IOException && container.File.FinishedAt is not null)
                {
                    // Its network may be a swarm's, which is not there yet when the machine has just started.
                    LogNotRestarted(container.Id, e.Message);
                    delay = RestartDecision.Longer(delay);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Somebody has stopped, started or removed it, or the engine ends.
        }
        finally
        {
            container.Restarting = null;
        }
    }

    private async Task ResumeAsync(Container container, CancellationToken cancellationToken)
    {
        if (container.Process is not null)
        {
            await networking.AdoptAsync(container, cancellationToken);
            return;
        }

        await networking.LeaveAsync(container);
        if (container.File is { StartedAt: not null, Config.Host.AutoRemove: true })
        {
            await StartupCleanup.WaitAsync([(container.Id, removal.DeleteAsync(container))], time, logger, cancellationToken);
        }
        else if (RestartDecision.AtStart(container.File))
        {
            _ = RestartAsync(container, TimeSpan.Zero);
        }
    }

    [LoggerMessage(4212, LogLevel.Error, "Container {ContainerId} is not on its networks as it was before this daemon started: {Error}")]
    private partial void LogNotResumed(string containerId, string error);

    [LoggerMessage(4210, LogLevel.Error, "Container {ContainerId} has ended, and not all that it had could be removed: {Error}")]
    private partial void LogNotCleared(string containerId, string error);

    [LoggerMessage(4211, LogLevel.Error, "Container {ContainerId} could not be started again: {Error}")]
    private partial void LogNotRestarted(string containerId, string error);
}
