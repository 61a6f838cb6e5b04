namespace SwarmNet.Features.Deployments;

/// <summary>Ends the pauses whose clients have vanished. A new leader grants a whole lease, so no two clocks are compared.</summary>
internal sealed class PauseExpiry : QueueReconciler
{
    private readonly Dictionary<string, (ulong Version, DateTimeOffset EndsAt)> _leases = [];

    public override bool Wants(in StoreEvent change) =>
        change.Subject is Secret secret && secret.Id.StartsWith(StackPause.Prefix, StringComparison.Ordinal);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((Secret)change.Subject!).Id, now);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now)
    {
        _leases.Clear();
        return view.Secrets.WithIdPrefix(StackPause.Prefix).Select(secret => secret.Id);
    }

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Secrets.Get(id) is not { } stored)
        {
            _leases.Remove(id);
            return;
        }

        var version = stored.Meta.Version.Index;
        if (!_leases.TryGetValue(id, out var lease) || lease.Version != version)
        {
            _leases[id] = lease = (version, now + PauseRequest.Lease);
        }

        Queue.Mark(id, now < lease.EndsAt ? lease.EndsAt : now + PauseRequest.Lease);
        if (now < lease.EndsAt)
        {
            return;
        }

        var pause = StackPause.Read(stored);
        foreach (var serviceId in pause.StoppedAt.Keys)
        {
            batch.Add(transaction => IsUnrenewed(transaction) && TryStart(transaction, pause, serviceId));
        }

        batch.Add(transaction => IsUnrenewed(transaction)
            && !pause.StoppedAt.Keys.Select(transaction.View.Services.Get).Any(pause.Restarts)
            && new PauseSteps(pause.Stack, pause.Id).End(transaction));

        bool IsUnrenewed(StoreTransaction transaction) => transaction.View.Secrets.Get(id)?.Meta.Version.Index == version;
    }

    private static bool TryStart(StoreTransaction transaction, StackPause pause, string serviceId)
    {
        try
        {
            return new PauseSteps(pause.Stack, pause.Id).Start(transaction, serviceId);
        }
        catch (ControlException)
        {
            // The swarm refuses its specification now. The others still start, and why reports this one.
            return false;
        }
    }
}
