using Google.Protobuf.WellKnownTypes;

namespace SwarmNet.Features.DeadNodes;

/// <summary>Removes the workers whose time is up, as <c>node rm</c> does. Where no label asks for that it looks once in a term.</summary>
internal sealed class DeadNodeRemover : IReconciler
{
    // While a node is condemned: brakes let go with time and with new nodes, and a look that comes far too late tells that this leader has stood still.
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);

    // Each writes the cluster's object, and the brake is asked again between batches.
    private const int MaxPerBatch = 50;

    private DateTimeOffset _ledSince;
    private DateTimeOffset? _lookedAt;
    private bool _swarmHasRule;

    public DateTimeOffset? Due { get; private set; }

    public bool Wants(in StoreEvent change) => change switch
    {
        { Before: Cluster before, After: Cluster after } => RuleOf(before) != RuleOf(after),
        _ => (change.Before is Node before && Removal.IsDead(before)) || (change.After is Node after && Removal.IsDead(after)),
    };

    public void Reset(StoreView view, DateTimeOffset now) => (_ledSince, _lookedAt, _swarmHasRule, Due) = (now, null, false, now);

    public void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (_swarmHasRule || change.Subject is not Node node || DeadNodeLabel.Of(node.Spec?.Annotations) is not null)
        {
            Due = now;
        }
    }

    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        // Its host was suspended, or its clock was set: no node could come back in that time.
        if (_lookedAt is { } last && (now - last).Duration() > 2 * s_period)
        {
            _ledSince = now;
        }

        _swarmHasRule = RuleOf(view.Cluster) is not null;
        var removals = view.Nodes.All.Select(node => Removal.Of(node, view.Cluster)).OfType<Removal>().ToList();
        if (removals.Count == 0 || view.Cluster is not { } cluster)
        {
            (_lookedAt, Due) = (null, null);
            return null;
        }

        var (batch, ledSince, brake) = (new WriteBatch(), _ledSince.ToTimestamp(), new RemovalBrake(view, now));
        if (!ledSince.Equals(cluster.LedSince))
        {
            batch.Add(transaction => Note(transaction, ledSince));
        }

        removals.RemoveAll(removal => brake.Holds(removal) is not null);
        foreach (var removal in removals.Where(removal => removal.At(_ledSince) <= now).Take(MaxPerBatch))
        {
            batch.Add(transaction => Remove(transaction, removal));
            for (var more = view.TasksOfNode(removal.Node.Id).Count(NodeRemoval.IsLive) / NodeRemoval.MaxOrphansPerTransaction; more > 0; more--)
            {
                batch.Add(transaction => OrphanMore(transaction, removal.Node.Id));
            }
        }

        // After a batch at once, so a write that was not stored needs no undoing.
        (_lookedAt, Due) = (now, batch.Count > 0 ? now : removals.Select(removal => removal.At(_ledSince)).Append(now + s_period).Min());
        return batch.Count > 0 ? batch : null;
    }

    private static string? RuleOf(Cluster? cluster) => DeadNodeLabel.Of(cluster?.Spec?.Annotations);

    /// <summary>For <c>why</c>, which any manager answers.</summary>
    private static bool Note(StoreTransaction transaction, Timestamp ledSince)
    {
        transaction.Update(new Cluster(transaction.View.Cluster!) { LedSince = ledSince });
        return true;
    }

    private static bool Remove(StoreTransaction transaction, Removal planned)
    {
        if (transaction.View.Nodes.Get(planned.Node.Id) is not { } current || Removal.Of(current, transaction.View.Cluster) != planned)
        {
            return false;
        }

        var node = new Node(current) { RemovalReason = planned.ReasonAt(transaction.Now.ToDateTimeOffset()) };
        transaction.Update(node);
        NodeRemoval.Remove(transaction, node);
        return true;
    }

    private static bool OrphanMore(StoreTransaction transaction, string nodeId)
    {
        if (transaction.View.Nodes.Get(nodeId) is null)
        {
            NodeRemoval.Orphan(transaction, nodeId);
        }

        return true;
    }
}
