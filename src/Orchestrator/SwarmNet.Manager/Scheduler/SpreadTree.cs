using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Scheduler;

/// <summary>
/// The candidates for a group of equal tasks, by placement preference: one level per preference, one branch per label value (nodes
/// without the label form the branch ""). A task goes down the branch with the fewest tasks of the service that still has a node to
/// offer, then to the node there that its strategy likes best. Without preferences the tree is one queue.
/// </summary>
internal sealed class SpreadTree
{
    private const string NodeLabelPrefix = "node.labels.";
    private const string EngineLabelPrefix = "engine.labels.";

    private readonly SortedDictionary<string, SpreadTree> _branches = new(StringComparer.Ordinal);
    private readonly PriorityQueue<NodeInfo, NodeRank> _nodes = new();
    private readonly Strategy _strategy;
    private readonly ILookup<string, string>? _outgoing;
    private int _serviceTasks;
    private bool _isExhausted;

    // Its current node and all after it are not ranked yet. Null when every node is.
    private IEnumerator<KeyValuePair<NodeRank, NodeInfo>>? _unranked;

    private SpreadTree(Strategy strategy, ILookup<string, string>? outgoing) => (_strategy, _outgoing) = (strategy, outgoing);

    /// <summary>Builds the tree; nodes that <paramref name="isOffered"/> refuses count with their tasks and are not offered.</summary>
    public static SpreadTree Build(
        IEnumerable<NodeInfo> nodes, SwarmTask task, Strategy strategy, DateTimeOffset now, Func<NodeInfo, bool>? isOffered = null,
        ILookup<string, string>? outgoing = null)
    {
        var levels = Levels(task);
        var root = new SpreadTree(strategy, outgoing);
        foreach (var node in nodes)
        {
            root.Add(node, task, levels, isOffered?.Invoke(node) != false, now);
        }

        return root;
    }

    /// <summary>The tree of all nodes. For a spread without preferences, it ranks only the nodes that can still be the best.</summary>
    public static SpreadTree Build(
        NodeOrder nodes, SwarmTask task, Strategy strategy, DateTimeOffset now, ILookup<string, string>? outgoing = null)
    {
        if (strategy != Strategy.Spread || Levels(task).Count > 0)
        {
            return Build(nodes.All, task, strategy, now, outgoing: outgoing);
        }

        var unranked = nodes.ByFloor().GetEnumerator();
        return new SpreadTree(strategy, outgoing) { _unranked = unranked.MoveNext() ? unranked : null };
    }

    /// <summary>
    /// Gives the next task to the best node that passes the filters: <paramref name="place"/> does it. False when there is none, and
    /// only then have the filters been asked about every node.
    /// </summary>
    public bool TryPlace(SwarmTask task, Action<NodeInfo> place, FilterRun filters, DateTimeOffset now)
    {
        _isExhausted = !(_branches.Count > 0 ? TryBranches(task, place, filters, now) : TryNodes(task, place, filters, now));
        _serviceTasks += _isExhausted ? 0 : 1;
        return !_isExhausted;
    }

    /// <summary>For each preference, the branch of a node.</summary>
    public static List<Func<Node, string?>> Levels(SwarmTask task)
    {
        List<Func<Node, string?>> levels = [];
        foreach (var preference in task.Spec.Placement?.Preferences ?? [])
        {
            var descriptor = preference.Spread?.SpreadDescriptor ?? string.Empty;
            if (descriptor.StartsWith(NodeLabelPrefix, StringComparison.OrdinalIgnoreCase))
            {
                var label = descriptor[NodeLabelPrefix.Length..];
                levels.Add(node => node.Spec?.Annotations?.Labels.GetValueOrDefault(label));
            }
            else if (descriptor.StartsWith(EngineLabelPrefix, StringComparison.OrdinalIgnoreCase))
            {
                var label = descriptor[EngineLabelPrefix.Length..];
                levels.Add(node => node.Description?.Engine?.Labels.GetValueOrDefault(label));
            }
        }

        return levels;
    }

    private bool TryBranches(SwarmTask task, Action<NodeInfo> place, FilterRun filters, DateTimeOffset now)
    {
        while (_branches.Values.Where(branch => !branch._isExhausted).MinBy(branch => branch._serviceTasks) is { } emptiest)
        {
            if (emptiest.TryPlace(task, place, filters, now))
            {
                return true;
            }
        }

        return false;
    }

    private bool TryNodes(SwarmTask task, Action<NodeInfo> place, FilterRun filters, DateTimeOffset now)
    {
        while (true)
        {
            while (_unranked?.Current is var (floor, next) && !(_nodes.TryPeek(out _, out var best) && best.CompareTo(floor) < 0))
            {
                _nodes.Enqueue(next, NodeRank.Of(next, task, _strategy, now, outgoing: _outgoing));
                _unranked = _unranked.MoveNext() ? _unranked : null;
            }

            if (!_nodes.TryDequeue(out var node, out var rank))
            {
                return false;
            }

            if (filters.Passes(node))
            {
                place(node);
                _nodes.Enqueue(node, NodeRank.Of(node, task, _strategy, now, rank, _outgoing));
                return true;
            }
        }
    }

    private void Add(NodeInfo node, SwarmTask task, List<Func<Node, string?>> levels, bool isOffered, DateTimeOffset now)
    {
        var tree = this;
        foreach (var level in levels)
        {
            var value = level(node.Node) ?? string.Empty;
            if (!tree._branches.TryGetValue(value, out var branch))
            {
                tree._branches[value] = branch = new SpreadTree(_strategy, _outgoing);
            }

            // Those of a drained node only wait for their successors.
            branch._serviceTasks += node.Node.IsDrained() ? 0 : node.StayingTasksOf(task.ServiceId, _outgoing);
            tree = branch;
        }

        if (isOffered)
        {
            tree._nodes.Enqueue(node, NodeRank.Of(node, task, _strategy, now, outgoing: _outgoing));
        }
    }
}
