using SwarmNet.EngineApi.Diagnostics;
using SwarmNet.Manager.Store;

namespace SwarmNet.EngineApi.Events;

/// <summary>Copies changes of the store into the event log for as long as this node has a manager.</summary>
internal sealed class StoreEventPump(Func<ClusterStore?> store, Func<Task> storeChanged, EventLog log, TimeProvider time)
{
    /// <summary>Runs until cancelled; managers come and go with init and leave.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var changed = storeChanged();
            if (store() is { } current)
            {
                await FollowAsync(current, cancellationToken);
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowAsync(ClusterStore current, CancellationToken cancellationToken)
    {
        using var watcher = current.Watch();
        var troubles = new TroubleEvents();
        try
        {
            // Ends when the store is disposed of.
            await foreach (var change in watcher.Events.ReadAllAsync(cancellationToken))
            {
                var now = time.GetUtcNow();
                foreach (var own in VolumeEvents.Of(change, now).Concat(FloatingEvents.Of(change, now)))
                {
                    log.Add(own);
                }

                if (!VolumeEvents.IsOnlyChange(change) && !FloatingEvents.IsOnlyChange(change)
                    && troubles.Explain(SwarmEvents.Of(change, now), change, current.View, now) is { } happened)
                {
                    log.Add(happened);
                }
            }
        }
        catch (OperationCanceledException)
        {
        }
    }
}
