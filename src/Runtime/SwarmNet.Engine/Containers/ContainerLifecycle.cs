using Microsoft.Extensions.Logging;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Containers;

/// <summary>Starts containers, and applies the restart policy or the automatic removal of standalone ones when they exit.</summary>
internal sealed partial class ContainerLifecycle(
    ContainerMaker maker,
    ContainerTable containers,
    ContainerVolumes volumes,
    ContainerNetworking networking,
    ContainerSupervisor supervisor,
    ContainerRemoval removal,
    ContainerStops stops,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping)
{
    /// <summary>Starts the container unless it has a process. Returns the state in which it found the container.</summary>
    public async Task<ContainerState> StartAsync(Container container, CancellationToken cancellationToken)
    {
        // This need not wait for a slow restart or commit.
        if (container is { IsRunning: true, IsPaused: false, Process.IsKilled: false, Launched.IsCompletedSuccessfully: true })
        {
            return ContainerState.Running;
        }

        using var starting = container.Starters.Enter();
        using var turn = await container.HoldAsync(cancellationToken);
        if (!turn.HasProcess)
        {
            await container.CancelRestartAsync();
            await LaunchOrRemoveAsync(container, cancellationToken);
        }

        return turn.State!.Value;
    }

    /// <summary>Starts the shim of a container that is about to get its network.</summary>
    public async Task StartShimAsync(Container container, CancellationToken cancellationToken)
    {
        using var turn = await container.HoldAsync(cancellationToken);
        if (turn.State == ContainerState.Created)
        {
            supervisor.Shims.Start(container);
        }
    }

    /// <summary>Has the runtime create a task's container, perhaps in an empty namespace. The result ends with that.</summary>
    public async Task<Task> BeginCreationAsync(Container container, string networkNamespace, CancellationToken cancellationToken)
    {
        using var turn = await container.HoldAsync(cancellationToken);
        if (container.File.StartedAt is not null)
        {
            return Task.CompletedTask;
        }

        if (container.File.NetworkNamespace != networkNamespace)
        {
            maker.ConnectForLaunch(container, new Sandbox(networkNamespace, [], ""));
        }

        return await supervisor.BeginCreationAsync(container, maker.PrepareStart(container));
    }

    /// <summary>The container is held throughout, so its exit neither removes it nor triggers its restart policy.</summary>
    public async Task RestartAsync(Container container, int? signal, TimeSpan? grace)
    {
        using var starting = container.Starters.Enter();
        using var turn = await container.HoldAsync(stopping);
        if (container is { Owner.Length: > 0, IsRunning: false })
        {
            throw new ContainerException(
                $"cannot restart container {container.Id}: its task is not running, and the swarm replaces tasks", ContainerError.Conflict);
        }

        await container.CancelRestartAsync();
        await RunRestartAsync(container, async cancellationToken =>
        {
            if (turn.HasProcess)
            {
                await Task.WhenAny(container.Launched).WaitAsync(stopping);
                turn.Stopping = container.Process;
                await stops.TerminateAsync(container, signal, grace, stopping);
            }

            await networking.LeaveAsync(container);
            await LaunchOrRemoveAsync(container, cancellationToken);
            containers.Publish("restart", container);
        });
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

    /// <summary>Arranges for <see cref="AfterEndAsync"/> to follow the current run of a standalone container.</summary>
    public async Task FollowEndAsync(Container container)
    {
        if (container is { Owner: "", Supervision: { } supervision })
        {
            container.AfterEnd = () => AfterEndAsync(container);
            await Task.WhenAny(supervision);

            // An operation that has asked for its turn earlier does the work.
            (await ContainerTurn.TakeAsync(container, CancellationToken.None)).Dispose();
        }
    }

    /// <summary>Releases the network of a container that has ended, and removes or restarts it.</summary>
    private async Task AfterEndAsync(Container container)
    {
        if (stopping.IsCancellationRequested || container.Removal.Task.IsCompleted)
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

    /// <summary>If a first start fails, no exit will trigger the automatic removal, for which a client may wait.</summary>
    private async Task LaunchOrRemoveAsync(Container container, CancellationToken cancellationToken)
    {
        try
        {
            await LaunchAsync(container, byPolicy: null, cancellationToken);
        }
        catch (Exception e) when (e is not OperationCanceledException && container is { File.Config.Host.AutoRemove: true, Process: null })
        {
            await removal.DeleteAsync(container);
            throw;
        }
    }

    /// <summary>The caller has the turn of a container without a process.</summary>
    private async Task LaunchAsync(Container container, PolicyStart? byPolicy, CancellationToken cancellationToken)
    {
        try
        {
            if (container.Owner.Length == 0)
            {
                MountSources.Restore(container, maker.ViewOf(container), isForPolicy: byPolicy is not null);
            }

            await volumes.Plugins.MountAsync(container, () => maker.ViewOf(container), cancellationToken);
            supervisor.Shims.Start(container);
            await networking.JoinAsync(container, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            if (container.Enders.Any && volumes.HasDevices(container))
            {
                throw new ContainerException(ContainerProcess.GivenUp, ContainerError.NotStarted);
            }

            await supervisor.Shims.DismissUnfitAsync(container, maker.PrepareStart(container));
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
            await supervisor.Shims.DismissAsync(container).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
        while (true)
        {
            await Task.Delay(start.Delay, time, cancellationToken);
            using var turn = await ContainerTurn.TakeAsync(container, cancellationToken);
            if (turn.State is null || turn.HasProcess || (container.File.IsStopped && !wasStopped))
            {
                return;
            }

            // Never disposed, because others may cancel it at any time.
            var attempt = turn.Attempt = new CancellationTokenSource();
            using var link = cancellationToken.Register(attempt.Cancel);
            try
            {
                await LaunchAsync(container, start, attempt.Token);
                return;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The policy stays in force until the operation that has ended this attempt gets its turn.
                if (container.IsFollowed)
                {
                    return;
                }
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
        if (container.Process is { } process)
        {
            // The end of a process releases its network in a turn of its own, and nothing may take that network again afterwards.
            using var turn = process.HasEnded ? null : await ContainerTurn.TakeAsync(container, cancellationToken);
            await (turn is { HasProcess: true } ? networking.AdoptAsync(container, cancellationToken) : Task.CompletedTask);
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
