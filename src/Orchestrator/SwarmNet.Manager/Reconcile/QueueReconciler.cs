using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Reconcile;

/// <summary>A reconciler that looks at one object at a time, by its id, when that is due in its queue.</summary>
internal abstract class QueueReconciler : IReconciler
{
    public DateTimeOffset? Due => Queue.Due;

    protected WorkQueue<string> Queue { get; } = new(StringComparer.Ordinal);

    public abstract bool Wants(in StoreEvent change);

    public abstract void Observe(in StoreEvent change, DateTimeOffset now);

    public void Reset(StoreView view, DateTimeOffset now)
    {
        Queue.Clear();
        foreach (var id in Start(view, now))
        {
            Queue.Mark(id, now);
        }
    }

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        var batch = new WriteBatch();
        while (batch.Count < WriteBatch.Enough && Queue.TryTake(now, out var id))
        {
            Plan(batch, view, id, now);
        }

        return batch.Count > 0 ? batch : null;
    }

    /// <summary>Forgets everything, and names the objects to look at first.</summary>
    protected abstract IEnumerable<string> Start(StoreView view, DateTimeOffset now);

    protected abstract void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now);
}
