using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.Identities;

/// <summary>Keeps each service's record up to date, so that its names and addresses outlast its tasks and the service itself.</summary>
internal sealed class IdentityRecorder : QueueReconciler
{
    // Tasks that start together share one write.
    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(200);

    public override bool Wants(in StoreEvent change) => change switch
    {
        { Before: SwarmTask before, After: SwarmTask after } => (after.Identity is not null || ReplicaNames.IsOfProject(after))
            && SlotIdentity.HasStarted(after) && !SlotIdentity.HasStarted(before),
        { Subject: Service service } => IdentityRules.IsRecorded(service),
        _ => false,
    };

    public override void Observe(in StoreEvent change, DateTimeOffset now) =>
        Queue.Mark(change.Subject is SwarmTask task ? task.ServiceId : ((Service)change.Subject!).Id, now + s_delay);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) =>
        view.Services.All.Where(IdentityRules.IsRecorded).Select(service => service.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (ChangedRecord(view, id) is null && view.Services.Get(id) is not null)
        {
            return;
        }

        // A restore may give the service other names before this is written.
        batch.Add(transaction =>
        {
            if (ChangedRecord(transaction.View, id) is { } record)
            {
                IdentityRecords.Put(transaction, record);
            }
            else
            {
                ServiceIdentities.DropSurplus(transaction);
            }

            return true;
        });
    }

    private static ServiceIdentity? ChangedRecord(StoreView view, string id)
    {
        if (view.Services.Get(id) is not { } service || !IdentityRules.IsRecorded(service))
        {
            return null;
        }

        var record = ServiceIdentities.Current(view, service);
        return record.Equals(IdentityRecords.Of(view, service)) ? null : record;
    }
}
