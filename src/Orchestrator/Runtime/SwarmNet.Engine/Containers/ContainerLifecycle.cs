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
    private static readonly TimeSpan s_longestTimer = TimeSpan.FromDays(49);

    public Task StartAsync(Container container, CancellationToken cancellationToken) => RemovingOnFailureAsync(container, async () =>
    {
        container.Restarting?.Cancellation.Cancel();
        using var held = await container.HoldAsync(cancellationToken);
        await LaunchAsync(container, byPolicy: null, cancellationToken);
    });

    public async Task StopAsync(Container container, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        var restart = container.Restarting;
        restart?.Cancellation.Cancel();
        await TerminateAsync(container, signal, grace, cancellationToken);
        if (restart is not null)
        {
            // It may have been too late to cancel the start.
            await restart.Done.WaitAsync(cancellationToken);
            await TerminateAsync(container, signal, grace, cancellationToken);
        }
    }

    /// <summary>The container is held throughout, so its exit neither removes it nor triggers its restart policy.</summary>
    public Task RestartAsync(Container container, int? signal, TimeSpan? grace) => RemovingOnFailureAsync(container, async () =>
    {
        container.Restarting?.Cancellation.Cancel();
        using var held = await container.HoldAsync(stopping);
        if (container is { Owner.Length: > 0, IsRunning: false })
        {
            throw new ContainerException(
                $"cannot restart container {container.Id}: its task is not running, and the swarm replaces tasks", ContainerError.Conflict);
        }

        await RunRestartAsync(container, async cancellationToken =>
        {
            await TerminateAsync(container, signal, grace, stopping);
            await networking.LeaveAsync(container);
            await LaunchAsync(container, byPolicy: null, cancellationToken);
            containers.Publish("restart", container);
        });
    });

    public void Kill(Container container, int signal)
    {
        var isRestarting = container.Record().State == ContainerState.Restarting;

        // As in Docker, every signal suspends the restart policy unless the container has a stop signal of its own.
        var isStop = signal == SIGKILL || signal == container.File.StopSignal || !maker.HasStopSignal(container);
        if (isStop && (container.IsRunning || isRestarting))
        {
            container.Note(static file => file with { IsStopped = true });
            container.Restarting?.Cancellation.Cancel();
        }

        if (!supervisor.Signal(container, signal, thaws: isStop) && !isRestarting)
        {
            throw new ContainerException(
                $"cannot kill container: {container.Id}: container {container.Id} is not running", ContainerError.Conflict);
        }
    }

    public async Task UpdateAsync(
        Container container, ResourceRequirements? resources, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken)
    {
        using var held = await container.HoldAsync(cancellationToken);
        var before = container.File.Config;
        var after = before with { Resources = resources ?? before.Resources, Host = change(before.Host) };
        container.Change(file => file with { Config = after with { Name = file.Config.Name } });
        try
        {
            maker.Remake(container);
            if (container.IsRunning)
            {
                await supervisor.ApplyLimitsAsync(container, cancellationToken);
            }
        }
        catch
        {
            container.Note(file => file with { Config = before with { Name = file.Config.Name } });
            maker.Remake(container);
            throw;
        }

        containers.Publish("update", container);
    }

    /// <summary>Handles the standalone containers that ran or exited while no engine was there.</summary>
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

    /// <summary>After the current run of a standalone container, releases its network and removes or restarts it.</summary>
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

        using var held = await container.HoldAsync(CancellationToken.None);
        if (container.Process != ended || container.Removal.Task.IsCompleted)
        {
            return;
        }

        try
        {
            await (container.File.Config.Host.AutoRemove ? removal.DeleteAsync(container) : networking.LeaveAsync(container));
        }
        catch (Exception e) when (e is ContainerException or LinuxException or IOException)
        {
            LogNotCleared(container.Id, e.Message);
        }

        if (RestartDecision.After(container.File) is { } delay)
        {
            _ = RestartByPolicyAsync(container, new PolicyStart(delay, container.File.Restarts + 1));
        }

        container.IsFollowed = false;
    }

    /// <summary>Runs a start. If that fails, no exit will trigger the automatic removal, for which a client may wait.</summary>
    private async Task RemovingOnFailureAsync(Container container, Func<Task> start)
    {
        try
        {
            await start();
        }
        catch (Exception e) when (e is not OperationCanceledException
            && container is { File.Config.Host.AutoRemove: true, Process: null, IsToBeRemoved: false, IsLeaving: false })
        {
            await removal.RemoveAsync(container.Id, force: true, withVolumes: true, CancellationToken.None);
            throw;
        }
    }

    /// <summary>Sends the stop signal, and SIGKILL after the grace period. A negative period has no end.</summary>
    private async Task TerminateAsync(Container container, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        container.Note(static file => file with { IsStopped = true });
        if (container is not { Process: { } process, Supervision: { IsCompleted: false } supervision })
        {
            return;
        }

        process.GiveUpMounting();
        await Task.WhenAny(container.Launched, supervision).WaitAsync(cancellationToken);
        container.Health?.Dispose();
        supervisor.Signal(container, signal ?? container.File.StopSignal, thaws: true);
        var timeout = grace ?? container.File.Config.Spec.StopGracePeriod?.ToTimeSpan() ?? options.DefaultStopGrace;
        try
        {
            var isEndless = timeout < TimeSpan.Zero || timeout > s_longestTimer;
            await supervision.WaitAsync(isEndless ? Timeout.InfiniteTimeSpan : timeout, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            supervisor.Signal(container, SIGKILL, thaws: true);
            await supervision.WaitAsync(cancellationToken);
        }

        containers.Publish("stop", container);
    }

    /// <summary>Starts the container unless it runs. The caller holds it.</summary>
    private async Task LaunchAsync(Container container, PolicyStart? byPolicy, CancellationToken cancellationToken)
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
        try
        {
            if (container.Owner.Length == 0)
            {
                MountSources.Restore(container, maker.ViewOf(container), isForPolicy: byPolicy is not null);
            }

            await volumes.Plugins.MountAsync(container, () => maker.ViewOf(container), cancellationToken);
            await networking.JoinAsync(container, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            if (container.IsToBeRemoved)
            {
                throw new ContainerException(ContainerProcess.GivenUp, ContainerError.NotStarted);
            }

            maker.PrepareStart(container);
            supervisor.Launch(container, byPolicy);
        }
        catch (Exception e)
        {
            if (e is not OperationCanceledException && container.Owner.Length == 0)
            {
                var exitCode = container.File.ExitCode == 0 && byPolicy is null ? RuntimeFailure.OtherExitCode : container.File.ExitCode;
                container.Note(file => file with { Error = e.Message, ExitCode = exitCode });
            }

            // There will be no exit at which it gives these back.
            volumes.Release(container);
            await volumes.Plugins.ReleaseAsync(container);
            await networking.LeaveAsync(container);
            throw;
        }

        _ = FollowEndAsync(container);
        try
        {
            await container.Launched.WaitAsync(cancellationToken);
        }
        catch (ContainerException)
        {
            await container.Supervision!.WaitAsync(cancellationToken);
            throw;
        }
    }

    private Task RestartByPolicyAsync(Container container, PolicyStart start) => RunRestartAsync(container, async cancellationToken =>
    {
        // At the engine's start "always" also applies to a container that was stopped.
        var wasStopped = container.File.IsStopped;
        while (!container.Removal.Task.IsCompleted)
        {
            await Task.Delay(start.Delay, time, cancellationToken);
            try
            {
                using var held = await container.HoldAsync(cancellationToken);
                if (wasStopped || !container.File.IsStopped)
                {
                    await LaunchAsync(container, start, cancellationToken);
                }

                return;
            }
            catch (Exception e) when (e is ContainerException or LinuxException or IOException && container.File.FinishedAt is not null)
            {
                LogNotRestarted(container.Id, e.Message);
                if (container.IsFollowed)
                {
                    // It was launched, and its exit schedules the next attempt.
                    return;
                }

                if (container.File.Config.Host.RestartPolicy.Name == "no")
                {
                    // An update has removed the policy.
                    return;
                }

                // Its network may be a swarm's, which is not there yet when the machine has just started.
                start = start with { Delay = RestartDecision.Longer(start.Delay) };
            }
        }
    });

    private async Task RunRestartAsync(Container container, Func<CancellationToken, Task> restart)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // Never disposed, because others may cancel it at any time.
        var pending = container.Restarting = new PendingRestart(new CancellationTokenSource(), done.Task);
        using var link = stopping.Register(pending.Cancellation.Cancel);
        try
        {
            await restart(pending.Cancellation.Token);
        }
        catch (OperationCanceledException)
        {
            // Somebody has stopped, started or removed it, or the engine ends.
        }
        finally
        {
            container.Restarting = container.Restarting == pending ? null : container.Restarting;
            done.SetResult();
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
            _ = RestartByPolicyAsync(container, new PolicyStart(TimeSpan.Zero, Restarts: 0));
        }
    }

    [LoggerMessage(4212, LogLevel.Error, "Container {ContainerId} is not on its networks as it was before this daemon started: {Error}")]
    private partial void LogNotResumed(string containerId, string error);

    [LoggerMessage(4210, LogLevel.Error, "Container {ContainerId} has ended, and not all that it had could be removed: {Error}")]
    private partial void LogNotCleared(string containerId, string error);

    [LoggerMessage(4211, LogLevel.Error, "Container {ContainerId} could not be started again: {Error}")]
    private partial void LogNotRestarted(string containerId, string error);
}
