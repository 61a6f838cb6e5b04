namespace SwarmNet.Raft;

/// <summary>
/// Finds out whether the thread pool is behind. Timers go ahead of the pool's queue, but received messages wait in it, so a busy process
/// would take its own delay for the silence of its peers.
/// </summary>
internal sealed class PoolBacklog : IThreadPoolWorkItem
{
    // A shorter queue is not probed, so that an idle node wakes no further thread.
    private const int LongQueue = 32;

    private int _isQueued;
    private volatile bool _isLate;

    /// <summary>Whether a work item has been waiting since before the last tick.</summary>
    public bool IsLate => _isLate;

    /// <summary>Called at every tick.</summary>
    public void Probe()
    {
        _isLate = Volatile.Read(ref _isQueued) == 1;
        if (ThreadPool.PendingWorkItemCount >= LongQueue && Interlocked.Exchange(ref _isQueued, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute() => Volatile.Write(ref _isQueued, 0);
}
