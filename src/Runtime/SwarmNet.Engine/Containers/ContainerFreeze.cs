using System.Net.Sockets;
using SwarmNet.Engine.Containers.Shim;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Freezes containers for a moment. Their shims keep the deadline. It is no pause to users: operations and execs wait for its end.
/// </summary>
internal static class ContainerFreeze
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(1);

    /// <summary>Does some work while the containers are frozen, and returns for how long they were.</summary>
    /// <param name="containers">Those that do not run are skipped, also if they end meanwhile.</param>
    /// <param name="limit">The longest freeze.</param>
    /// <param name="work">Its token is cancelled at the limit.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="TimeoutException">The work has not ended within the limit.</exception>
    /// <exception cref="ContainerException">
    /// A container cannot be frozen. The inner exception is a <see cref="NotSupportedException"/> if its shim is too old.
    /// </exception>
    public static async Task<TimeSpan> RunAsync(
        IEnumerable<Container> containers, TimeSpan limit, Action<CancellationToken> work, CancellationToken cancellationToken)
    {
        var thawed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        List<ContainerTurn> turns = [];
        List<(Container Container, ShimClient Shim)> shims = [];
        var working = Task.CompletedTask;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            foreach (var container in containers.OrderBy(one => one.Id, StringComparer.Ordinal))
            {
                await PrepareAsync(container);
            }

            var start = Environment.TickCount64;
            var until = start + (long)limit.TotalMilliseconds;
            ending.CancelAfter(limit);
            await Task.WhenAll(shims.Select(one => FreezeAsync(one.Container, one.Shim, until, ending.Token)));
            while (!shims.TrueForAll(one => Cgroups.HasFrozen(one.Container.File.Cgroup) || !one.Container.IsRunning))
            {
                await Task.Delay(s_pause, ending.Token);
            }

            working = OwnThread.RunAsync(() => work(ending.Token));
            await working.WaitAsync(ending.Token);
            var end = Environment.TickCount64;
            return end < until ? TimeSpan.FromMilliseconds(end - start) : throw new TimeoutException();
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException();
        }
        finally
        {
            await Task.WhenAll(shims.Select(one => ThawAsync(one.Container, one.Shim)));
            thawed.SetResult();
            turns.ForEach(turn => turn.Dispose());
            await ending.CancelAsync();
            await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task PrepareAsync(Container container)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(s_timeout);
            var isShimAsked = false;
            try
            {
                turns.Add(await ContainerTurn.TakeAsync(container, timeout.Token));
                if (turns[^1].State != ContainerState.Running)
                {
                    return;
                }

                await container.Launched.WaitAsync(timeout.Token);
                container.Thawed = thawed.Task;
                Interlocked.MemoryBarrier();
                while (container.StartingExecs.Any)
                {
                    await Task.Delay(s_pause, timeout.Token);
                }

                // A time in the past freezes nothing, and shows whether the shim knows the order.
                isShimAsked = true;
                shims.Add((container, ShimClient.Connect(container.IoFolder)));
                await shims[^1].Shim.SetAsync(ShimControl.FreezeUntil, 0, timeout.Token);
            }
            catch (Exception e) when (e is SocketException or LinuxException)
            {
                await RequireEndAsync(container, cancellationToken);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw isShimAsked ? Refusal(container, "was started by an earlier release: restart it", new NotSupportedException())
                    : Refusal(container, "is busy with another operation");
            }
        }
    }

    private static async Task FreezeAsync(Container container, ShimClient shim, long until, CancellationToken cancellationToken)
    {
        try
        {
            if (container.IsRunning)
            {
                await shim.SetAsync(ShimControl.FreezeUntil, until, cancellationToken);
            }
        }
        catch (SocketException)
        {
            await RequireEndAsync(container, cancellationToken);
        }
    }

    /// <summary>A shim ends with its container, a moment before the daemon knows. One that was killed may leave a writer behind.</summary>
    private static async Task RequireEndAsync(Container container, CancellationToken cancellationToken)
    {
        var deadline = Environment.TickCount64 + (long)s_timeout.TotalMilliseconds;
        while (container.IsRunning)
        {
            if (Environment.TickCount64 > deadline)
            {
                throw Refusal(container, "has lost its shim: restart it");
            }

            await Task.Delay(s_pause, cancellationToken);
        }
    }

    private static ContainerException Refusal(Container container, string obstacle, Exception? inner = null) =>
        new($"the container {container.File.Config.Name} cannot be frozen, because it {obstacle}", ContainerError.Conflict, inner);

    /// <summary>The shim goes first, so that it cannot undo a pause that follows. If it has been killed, the daemon thaws.</summary>
    private static async Task ThawAsync(Container container, ShimClient shim)
    {
        using (shim)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            await shim.SetAsync(ShimControl.FreezeUntil, 0, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Cgroups.Thaw(container.File.Cgroup);
    }
}
