namespace SwarmNet.Features.WireGuard;

/// <summary>Moves the swarm one phase at a time towards what its label says, and keeps the relay slots filled.</summary>
internal sealed class WireGuardSwitch : IReconciler
{
    private bool _isInUse;

    public DateTimeOffset? Due { get; private set; }

    /// <summary>The nodes that the next step waits for. A node that is down is not waited for; it catches up when it returns.</summary>
    public static IEnumerable<Node> Lagging(StoreView view)
    {
        var phase = view.Cluster?.WireguardPhase ?? WireGuardPhase.Off;
        var nodes = view.Nodes.All.Where(node => node.Status?.State != NodeState.Down);
        return (WireGuardFeature.IsWanted(view.Cluster?.Spec), phase) switch
        {
            (_, WireGuardPhase.Off) => [],
            (true, WireGuardPhase.Accept) => nodes.Where(node => node.Wireguard is not { Phase: WireGuardPhase.Accept, ReachesAll: true }),
            (true, _) => nodes.Where(node => !(node.Wireguard?.Phase >= phase)),
            (false, _) => nodes.Where(node => node.Wireguard?.Phase > phase),
        };
    }

    public bool Wants(in StoreEvent change) => change.Subject is Cluster or Node;

    public void Reset(StoreView view, DateTimeOffset now) => Due = now;

    public void Observe(in StoreEvent change, DateTimeOffset now) => Due = _isInUse || change.Subject is Cluster ? now : Due;

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        _isInUse = WireGuardFeature.IsInUse(view.Cluster);
        var batch = new WriteBatch();
        if (!_isInUse)
        {
            foreach (var id in view.Nodes.All.Where(node => node.Wireguard is not null).Select(node => node.Id))
            {
                batch.Add(transaction => Forget(transaction, id));
            }
        }
        else if (NextPhase(view) is not null || RelaySlots.Changes(view).Count > 0)
        {
            batch.Add(Step);
        }

        Due = batch.Count > 0 ? now : null;
        return batch.Count > 0 ? batch : null;
    }

    private static WireGuardPhase? NextPhase(StoreView view)
    {
        var next = view.Cluster!.WireguardPhase + (WireGuardFeature.IsWanted(view.Cluster.Spec) ? 1 : -1);
        return next is >= WireGuardPhase.Off and <= WireGuardPhase.Strict && !Lagging(view).Any() ? next : null;
    }

    private static bool Step(StoreTransaction transaction)
    {
        foreach (var (stored, slot) in RelaySlots.Changes(transaction.View))
        {
            var node = stored.Clone();
            node.Wireguard.Host.RelaySlot = slot;
            transaction.Update(node);
        }

        if (NextPhase(transaction.View) is { } phase)
        {
            transaction.Update(new Cluster(transaction.View.Cluster) { WireguardPhase = phase });
        }

        return true;
    }

    private static bool Forget(StoreTransaction transaction, string nodeId)
    {
        if (!WireGuardFeature.IsInUse(transaction.View.Cluster) && transaction.View.Nodes.Get(nodeId) is { } node)
        {
            transaction.Update(new Node(node) { Wireguard = null });
        }

        return true;
    }
}
