using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>The operations that end a container: stop, kill and remove. They wait for their turn, but hurry whoever has it.</summary>
internal sealed class ContainerStops(
    ContainerEngineOptions options,
    ContainerMaker maker,
    ContainerTable containers,
    ContainerVolumes volumes,
    ContainerSupervisor supervisor,
    ContainerRemoval removal,
    TimeProvider time)
{
    private static readonly TimeSpan s_longestTimer = TimeSpan.FromDays(49);
    private static readonly TimeSpan s_hurryPeriod = TimeSpan.FromMilliseconds(50);

    // Mounts of the host's folders take this long only if a file system hangs.
    private static readonly TimeSpan s_mountTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Throws if the next daemon would start a stopped container, because its disk has not taken the stop.</summary>
    public static void RequireRecorded(Container container)
    {
        if (container is not { IsUnsaved: true, IsLeaving: false, File.Config.Host.RestartPolicy.Name: "unless-stopped" or "on-failure" })
        {
            return;
        }

        container.Note(static file => file);
        if (container.IsUnsaved)
        {
            throw new ContainerException($"the container has stopped, but {container.Folder} cannot be written, so it would start with "
                + "the daemon: make room on that disk, and stop it again");
        }
    }

    /// <summary>Returns when the container's end is on record; false if there was nothing to stop.</summary>
    public async Task<bool> StopAsync(Container container, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        if (container.IsIdle)
        {
            return false;
        }

        Task end;
        using (var turn = (await HurryAsync(container, GraceOf(container, grace), cancellationToken)).OrThrow())
        {
            if (turn.State == ContainerState.Restarting)
            {
                container.Note(static file => file with { IsStopped = true });
                await container.CancelRestartAsync();
                return true;
            }

            if (!turn.HasProcess)
            {
                return false;
            }

            end = TerminateAsync(container, signal, grace, cancellationToken);
        }

        await end;
        return true;
    }

    /// <summary>
    /// Sends the stop signal before it first waits, and SIGKILL after the grace period. A negative period has no end. The caller has the
    /// turn of a container with a process.
    /// </summary>
    public async Task TerminateAsync(Container container, int? signal, TimeSpan? grace, CancellationToken cancellationToken)
    {
        var (process, supervision) = (container.Process!, container.Supervision!);
        container.Note(static file => file with { IsStopped = true });
        container.Health?.Dispose();
        supervisor.Signal(container, process, signal ?? container.File.StopSignal, thaws: true);
        try
        {
            await supervision.WaitAsync(GraceOf(container, grace), time, cancellationToken);
        }
        catch (TimeoutException)
        {
            supervisor.Signal(container, process, SIGKILL, thaws: true);
            await supervision.WaitAsync(cancellationToken);
        }

        containers.Publish("stop", container);
    }

    /// <summary>False if the container does not run. After SIGKILL it returns when the container's end is on record.</summary>
    public async Task<bool> KillAsync(Container container, int signal, CancellationToken cancellationToken)
    {
        if (container.IsIdle)
        {
            return false;
        }

        // The process that a restart waits for may need just this signal to end.
        if (signal != SIGKILL && container.Turn?.Stopping is { } stopping && supervisor.Signal(container, stopping, signal, thaws: false))
        {
            return true;
        }

        using var turn = signal == SIGKILL ? (await HurryAsync(container, TimeSpan.Zero, cancellationToken)).OrThrow()
            : await container.HoldAsync(cancellationToken);
        if (!turn.HasProcess && turn.State != ContainerState.Restarting)
        {
            return false;
        }

        Signal(container, signal);
        if (IsStop(container, signal))
        {
            await container.CancelRestartAsync();
        }

        if (signal == SIGKILL && turn.HasProcess)
        {
            await container.Supervision!.WaitAsync(cancellationToken);
        }

        return true;
    }

    /// <summary>Signals without a turn, for a caller that cannot wait.</summary>
    public void Kill(Container container, int signal)
    {
        var isRestarting = container.Record().State == ContainerState.Restarting;
        if (!container.IsRunning && !isRestarting)
        {
            throw new ContainerException(
                $"cannot kill container: {container.Id}: container {container.Id} is not running", ContainerError.Conflict);
        }

        Signal(container, signal);
        if (IsStop(container, signal))
        {
            container.Restarting?.Cancellation.Cancel();
        }
    }

    /// <summary>False if another operation has removed the container first.</summary>
    public async Task<bool> RemoveAsync(Container container, bool force, bool withVolumes, CancellationToken cancellationToken)
    {
        // A refusal need not wait for a slow restart.
        Check(container.Record().State);
        using var turn = await HurryAsync(container, force ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, cancellationToken);
        if (turn.State is not { } state)
        {
            return false;
        }

        Check(state);
        if (!withVolumes)
        {
            volumes.Keep(container);
        }

        await container.CancelRestartAsync();
        supervisor.Signal(container, container.Process, SIGKILL, thaws: true);
        await removal.DeleteAsync(container, withVolumes);
        return true;

        void Check(ContainerState now)
        {
            if (!force && now is ContainerState.Running or ContainerState.Paused or ContainerState.Restarting)
            {
                throw new ContainerException(
                    $"cannot remove container \"/{container.File.Config.Name}\": container is {now.ToString().ToLowerInvariant()}: "
                        + "stop the container before removing or force remove",
                    ContainerError.Conflict);
            }
        }
    }

    /// <summary>As in Docker, every signal suspends the restart policy unless the container has a stop signal of its own.</summary>
    private bool IsStop(Container container, int signal) =>
        signal == SIGKILL || signal == container.File.StopSignal || !maker.HasStopSignal(container);

    private void Signal(Container container, int signal)
    {
        var isStop = IsStop(container, signal);
        if (isStop)
        {
            container.Note(static file => file with { IsStopped = true });
        }

        supervisor.Signal(container, container.Process, signal, thaws: isStop);
    }

    private TimeSpan GraceOf(Container container, TimeSpan? asked) =>
        (asked ?? container.File.Config.Spec.StopGracePeriod?.ToTimeSpan() ?? options.DefaultStopGrace) is var grace
        && grace >= TimeSpan.Zero && grace <= s_longestTimer ? grace : Timeout.InfiniteTimeSpan;

    /// <summary>
    /// Takes the turn once a launch that is under way has succeeded or failed. Until then it ends attempts of the restart policy, makes a
    /// start give up mounts that may hang, and after <paramref name="grace"/> kills the process that a restart waits for.
    /// </summary>
    private async Task<ContainerTurn> HurryAsync(Container container, TimeSpan grace, CancellationToken cancellationToken)
    {
        using var waiting = container.Enders.Enter();
        var (taking, since) = (TakeAsync(), time.GetTimestamp());
        while (!taking.IsCompleted)
        {
            var (holder, waited) = (container.Turn, time.GetElapsedTime(since));
            _ = holder?.Attempt?.CancelAsync();
            if (waited >= s_mountTimeout || volumes.HasDevices(container))
            {
                container.Process?.GiveUpMounting();
            }

            if (holder?.Stopping is { IsKilled: false } stopping && grace != Timeout.InfiniteTimeSpan && waited >= grace)
            {
                supervisor.Signal(container, stopping, SIGKILL, thaws: true);
            }

            await Task.WhenAny(taking, Task.Delay(s_hurryPeriod, time, CancellationToken.None));
        }

        return await taking;

        async Task<ContainerTurn> TakeAsync()
        {
            var turn = await ContainerTurn.TakeAsync(container, cancellationToken);
            if (turn.HasProcess)
            {
                // A launch outlives a start that was cancelled, and a daemon that ended.
                await Task.WhenAll(container.Launched, container.Process!.StartedAsync(cancellationToken)).WaitAsync(cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (cancellationToken.IsCancellationRequested)
                {
                    turn.Dispose();
                    cancellationToken.ThrowIfCancellationRequested();
                }
            }

            return turn;
        }
    }
}
