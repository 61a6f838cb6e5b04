namespace SwarmNet.Engine.Containers;

/// <summary>The exclusive right to change a container. Operations get their turns in the order in which they ask for them.</summary>
/// <remarks>
/// <para>
/// Only the holder of the turn may create, start, signal, pause, rename, update, connect or remove a container, or change its pending
/// restart. It decides by <see cref="State"/>, and not by anything that it read before. Three things happen without a turn:
/// </para>
/// <list type="bullet">
/// <item>The process ends, and <see cref="ContainerSupervisor"/> records that. The next turn begins with the consequences.</item>
/// <item>A stop waits out its grace period, and then kills the process that it has signalled. So it holds nobody up.</item>
/// <item>An operation that waits to end the container cuts the holder's waiting short. See <see cref="ContainerStops"/>.</item>
/// </list>
/// </remarks>
internal sealed class ContainerTurn : IDisposable
{
    private Container? _container;

    private ContainerTurn(Container container) => _container = container;

    /// <summary>The container's state when the turn began; null if it has been removed.</summary>
    public ContainerState? State { get; private set; }

    /// <summary>Whether a process had been launched and had not ended when the turn began.</summary>
    public bool HasProcess => State is ContainerState.Running or ContainerState.Paused;

    /// <summary>The process for whose end the holder waits, during a restart.</summary>
    public ContainerProcess? Stopping { get; set; }

    /// <summary>Ends the holder's attempt to start the container by its restart policy.</summary>
    public CancellationTokenSource? Attempt { get; set; }

    /// <summary>The first turn of a container that nobody else knows yet.</summary>
    public static ContainerTurn First(Container container)
    {
        container.Gate.Wait();
        return container.Turn = new ContainerTurn(container) { State = ContainerState.Created };
    }

    /// <summary>Waits for the earlier operations, also if one of them removes the container.</summary>
    public static async Task<ContainerTurn> TakeAsync(Container container, CancellationToken cancellationToken)
    {
        await container.Gate.WaitAsync(cancellationToken);
        var turn = container.Turn = new ContainerTurn(container);
        try
        {
            var hasProcess = container.Process is { HasEnded: false };
            if (!hasProcess && container.Supervision is { } supervision)
            {
                await Task.WhenAny(supervision).WaitAsync(cancellationToken);
                (var afterEnd, container.AfterEnd) = (container.AfterEnd, null);
                await (afterEnd?.Invoke() ?? Task.CompletedTask);
            }

            turn.State = container.Removal.Task.IsCompleted ? null
                : hasProcess ? container.IsPaused ? ContainerState.Paused : ContainerState.Running
                : container.Restarting is not null ? ContainerState.Restarting
                : container.File.RanAt is null ? ContainerState.Created : ContainerState.Exited;
            return turn;
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    /// <summary>This turn, unless the container has been removed. Then it ends the turn.</summary>
    /// <exception cref="ContainerException">It has been removed.</exception>
    public ContainerTurn OrThrow()
    {
        if (State is null && _container is { Id: var id })
        {
            Dispose();
            throw ContainerException.NoSuch(id);
        }

        return this;
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _container, null) is { } container)
        {
            container.Turn = null;
            container.Gate.Release();
        }
    }
}
