namespace SwarmNet.Engine.Containers;

/// <summary>How many operations of one kind are under way. Thread-safe.</summary>
internal sealed class OperationCount
{
    private int _count;

    public bool Any => Volatile.Read(ref _count) > 0;

    /// <summary>Counts one until the result is disposed, once.</summary>
    public Entry Enter()
    {
        Interlocked.Increment(ref _count);
        return new Entry(this);
    }

    public readonly struct Entry(OperationCount owner) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref owner._count);
    }
}
