using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Gives up the tasks of nodes that are gone: removed, or away for a day. Orphaned tasks release what was allocated to them.
/// The day starts again with a new leader. It also ends each <see cref="OutageGrace"/>.
/// </summary>
internal sealed class NodeMonitor : QueueReconciler
{
    /// <summary>So long a node may be away before its tasks count as lost.</summary>
    public static readonly TimeSpan OrphanAfter = TimeSpan.FromHours(24);

    // Nodes get this long to find a new leader, with the default heartbeat period.
    private static readonly TimeSpan s_afterElection = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, DateTimeOffset> _awaySince = new(StringComparer.Ordinal);
    private DateTimeOffset _startedAt;

    public override bool Wants(in StoreEvent change) => change switch
    {
        { Before: Node before, After: Node after } => before.Status?.State != after.Status?.State,
        { Before: Node } or { After: Node } => true,
        _ => false,
    };

    public override void Observe(in StoreEvent change, DateTimeOffset now)
    {
        if (change.After is Node node)
        {
            Look(node, now);
        }
        else if (change.Before is Node removed)
        {
            _awaySince.Remove(removed.Id);
            Queue.Mark(removed.Id, now);
        }
    }

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now)
    {
        _awaySince.Clear();
        _startedAt = now;
        foreach (var node in view.Nodes.All)
        {
            Look(node, now);
        }

        return view.Tasks.All.Select(task => task.NodeId).Distinct().Where(id => id.Length > 0 && view.Nodes.Get(id) is null);
    }

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        var node = view.Nodes.Get(id);
        var isRemoved = node is null;
        if (node is not null)
        {
            PlanGrace(batch, node, now);
            if (!_awaySince.TryGetValue(id, out var since))
            {
                return;
            }

            if (now - since < OrphanAfter)
            {
                Queue.Mark(id, since + OrphanAfter);
                return;
            }
        }

        var fate = isRemoved ? "has been deleted" : $"was away for {OrphanAfter.TotalHours} hours";
        foreach (var live in view.TasksOfNode(id).Where(IsLive))
        {
            batch.ChangeTask(live.Id, IsLive, (task, transaction) =>
            {
                task.Status.State = TaskState.Orphaned;
                task.Status.Message = $"Task belonged to a node that {fate}";
                task.Status.Timestamp = transaction.Now;
            });
        }
    }

    private static bool IsLive(SwarmTask task) => task.Status.State is >= TaskState.Assigned and <= TaskState.Running;

    private void PlanGrace(WriteBatch batch, Node node, DateTimeOffset now)
    {
        if (OutageGrace.EndOf(node) is not { } stored)
        {
            return;
        }

        var isInherited = node.Outages[^1].DownAt.ToDateTimeOffset() < _startedAt;
        var end = isInherited && stored < _startedAt + s_afterElection ? _startedAt + s_afterElection : stored;
        if (end > now)
        {
            Queue.Mark(node.Id, end);
            return;
        }

        batch.Add(transaction =>
        {
            if (OutageGrace.EndOf(transaction.View.Nodes.Get(node.Id)) == stored)
            {
                OutageGrace.End(transaction, node.Id);
            }

            return true;
        });
    }

    private void Look(Node node, DateTimeOffset now)
    {
        if (OutageGrace.IsRunning(node))
        {
            Queue.Mark(node.Id, now);
        }

        if (node.Status?.State is NodeState.Down or NodeState.Disconnected)
        {
            if (_awaySince.TryAdd(node.Id, now))
            {
                Queue.Mark(node.Id, now + OrphanAfter);
            }
        }
        else
        {
            _awaySince.Remove(node.Id);
        }
    }
}
