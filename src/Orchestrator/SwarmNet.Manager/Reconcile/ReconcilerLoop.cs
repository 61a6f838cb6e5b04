using System.Diagnostics;
using System.Threading.Channels;
using SwarmNet.Manager.Store;

namespace SwarmNet.Manager.Reconcile;

/// <summary>The edge of a reconciler: feeds it the store's changes and the time, stores its batches.</summary>
internal sealed class ReconcilerLoop(ClusterStore store, IReconciler reconciler, TimeProvider time)
{
    // Timers do not follow a clock that is set, so a longer wait could end long after its time.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    /// <summary>Runs until it is cancelled or the store is gone. Each call starts the reconciler from scratch.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var watcher = store.Watch(change => reconciler.Wants(change), ClusterStore.LeaderWatchCapacity);
        var clock = new ClockWatch(time);
        reconciler.Reset(watcher.StartView, clock.Read().Now);
        while (true)
        {
            var (now, hasJumped) = clock.Read();
            while (watcher.Events.TryRead(out var change))
            {
                if (change.Kind == StoreEventKind.Resync)
                {
                    reconciler.Reset(store.View, now);
                }
                else
                {
                    reconciler.Observe(change, now);
                }
            }

            // The times that it remembers belong to another clock, as those of an earlier leader do.
            if (hasJumped)
            {
                reconciler.Reset(store.View, now);
            }

            if (reconciler.Due <= now)
            {
                var start = Stopwatch.GetTimestamp();
                var batch = reconciler.Plan(store.View, now);
                ManagerTelemetry.Planned(start, reconciler.GetType().Name);
                if (batch is not null)
                {
                    await StoreAsync(batch, cancellationToken);
                }
            }
            else if (!await WaitAsync(watcher.Events, reconciler.Due - now, cancellationToken))
            {
                return;
            }
        }
    }

    private async Task StoreAsync(WriteBatch batch, CancellationToken cancellationToken)
    {
        try
        {
            while (!batch.IsDone)
            {
                await store.UpdateAsync(batch.Apply, cancellationToken);
                batch.Committed();
                await Task.Delay(store.Load.Pause, time, cancellationToken);
            }
        }
        catch
        {
            batch.Abandoned();
            throw;
        }
    }

    /// <summary>Waits for an event or for the time; false when the store is gone.</summary>
    private async Task<bool> WaitAsync(ChannelReader<StoreEvent> events, TimeSpan? delay, CancellationToken cancellationToken)
    {
        if (delay is not { } due)
        {
            return await events.WaitToReadAsync(cancellationToken);
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var read = events.WaitToReadAsync(stop.Token).AsTask();
        var first = await Task.WhenAny(read, Task.Delay(due < LongestWait ? due : LongestWait, time, stop.Token));
        await stop.CancelAsync();
        cancellationToken.ThrowIfCancellationRequested();
        return first != read || await read;
    }
}
