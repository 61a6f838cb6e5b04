using SwarmNet.Manager.Allocator;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using TaskScheduler = SwarmNet.Manager.Scheduler.TaskScheduler;

namespace SwarmNet.Perf.Growth.Subjects;

/// <summary>A manager's orchestrator, allocator, scheduler and reaper, one after the other, over a store whose log is neither written nor sent. Their pauses are skipped.</summary>
internal sealed class Leader : IProposer, IAsyncDisposable
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly StoreWatcher _changes;
    private IReconciler[] _reconcilers = [];
    private DateTimeOffset _now = DateTimeOffset.UtcNow;

    public Leader()
    {
        Store.Start(this);
        _changes = Store.Watch(capacity: int.MaxValue - 1);
    }

    public ClusterStore Store { get; } = new(TimeProvider.System);

    /// <summary>Starts from the store alone, as after an election.</summary>
    public Task ElectAsync()
    {
        _reconcilers = [new ServiceReconciler(), new ClusterAllocator(), new TaskScheduler(), new TaskReaper()];
        Array.ForEach(_reconcilers, reconciler => reconciler.Reset(Store.View, _now));
        return SettleAsync();
    }

    /// <summary>Stores a change for each item, and all that follows from them.</summary>
    public async Task WriteAsync<T>(IReadOnlyList<T> items, Action<StoreTransaction, T> change)
    {
        await Store.UpdateBatchAsync(items, change, CancellationToken.None);
        await SettleAsync();
    }

    public ValueTask<ulong> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        Store.Apply(Store.View.Index + 1, command.Span);
        return new(Store.View.Index);
    }

    public ValueTask DisposeAsync() => Store.DisposeAsync();

    private async Task SettleAsync()
    {
        while (Next() is { } reconciler)
        {
            _now = reconciler.Due > _now ? reconciler.Due.Value : _now;
            for (WriteBatch? batch = reconciler.Plan(Store.View, _now); batch is { IsDone: false }; batch.Committed())
            {
                await Store.UpdateAsync(batch.Apply, CancellationToken.None);
            }
        }
    }

    /// <summary>Tells all of them what has changed; the one that is due first.</summary>
    private IReconciler? Next()
    {
        while (_changes.Events.TryRead(out StoreEvent change))
        {
            foreach (IReconciler reconciler in _reconcilers)
            {
                if (reconciler.Wants(change))
                {
                    reconciler.Observe(change, _now);
                }
            }
        }

        return _reconcilers.Where(reconciler => reconciler.Due <= _now + LongestPause).MinBy(static reconciler => reconciler.Due);
    }
}
