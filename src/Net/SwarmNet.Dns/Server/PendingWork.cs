namespace SwarmNet.Dns;

/// <summary>Counts tasks that their owner does not await one by one, so that it can await the last.</summary>
internal sealed class PendingWork
{
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The owner counts as one until it drains.</summary>
    private int _count = 1;

    public int Count => Volatile.Read(ref _count) - 1;

    public void Begin() => Interlocked.Increment(ref _count);

    public void End()
    {
        if (Interlocked.Decrement(ref _count) == 0)
        {
            _drained.SetResult();
        }
    }

    /// <summary>Once, when nothing begins any more.</summary>
    public Task DrainAsync()
    {
        End();
        return _drained.Task;
    }
}
