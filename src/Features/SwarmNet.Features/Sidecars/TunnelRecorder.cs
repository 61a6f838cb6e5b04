namespace SwarmNet.Features.Sidecars;

/// <summary>Keeps each stack's <see cref="TunnelRecord"/> up to date.</summary>
internal sealed class TunnelRecorder : QueueReconciler
{
    public override bool Wants(in StoreEvent change) => StackOf(change) is not null;

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(StackOf(change)!, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) =>
        view.Services.All.Where(IsJoining).Select(TunnelRecord.StackOf).Union(TunnelRecord.Stacks(view));

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (TunnelRecord.IsUpToDate(view, id))
        {
            return;
        }

        batch.Add(transaction =>
        {
            TunnelRecord.Update(transaction, id, archived: []);
            return true;
        });
    }

    private static string? StackOf(in StoreEvent change) => change switch
    {
        { Before: SwarmTask before } when TunnelRecord.ShowsTunnel(before) => null,
        { After: SwarmTask task } when TunnelRecord.ShowsTunnel(task) =>
            task.ServiceAnnotations.Labels.GetValueOrDefault(StoreView.StackLabel, ""),

        // An owner that has lost its last joining service no longer has its label.
        { Before: Service removed, After: null } => TunnelRecord.StackOf(removed),
        { Before: Service updated } when IsJoining(updated) => TunnelRecord.StackOf(updated),
        _ => null,
    };

    private static bool IsJoining(Service service) => TunnelRecord.OwnerOf(service) is not null;
}
