using SwarmNet.Manager.Store;

namespace SwarmNet.EngineApi.Events;

/// <summary>Copies changes of the store into the event log for as long as this node has a manager.</summary>
internal sealed class StoreEventPump(Func<ClusterStore?> store, Func<Task> storeChanged, EventLog log, TimeProvider time)
{
    public IReadOnlyList<DaemonFeature> Features { get; init; } = [];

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
        var editors = Features.Select(feature => feature.EditEvents()).OfType<Action<ChangeEvents>>().ToList();

        // A manager that joins begins with a snapshot, whose changes have happened before anybody could listen to them here.
        var hadSwarm = watcher.StartView.Cluster is not null;
        try
        {
            // Ends when the store is disposed of.
            await foreach (var change in watcher.Events.ReadAllAsync(cancellationToken))
            {
                if (change.Kind == StoreEventKind.Resync && hadSwarm)
                {
                    log.ReportGap("this manager has skipped changes of the swarm to catch up");
                }

                hadSwarm = true;
                var events = new ChangeEvents(change, current.View, time.GetUtcNow());
                foreach (var edit in editors)
                {
                    edit(events);
                }

                events.Added.ForEach(log.Add);
                if (events.Main is { } happened)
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
