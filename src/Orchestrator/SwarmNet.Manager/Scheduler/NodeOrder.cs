using SwarmNet.Protocol;

namespace SwarmNet.Manager.Scheduler;

/// <summary>The scheduler's nodes, kept in the order of their <see cref="NodeRank.Floor"/> so that a placement can stop early.</summary>
internal sealed class NodeOrder
{
    private readonly Dictionary<string, NodeInfo> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<NodeInfo, NodeRank> _floors = [];
    private readonly SortedDictionary<NodeRank, NodeInfo> _ordered = [];
    private readonly HashSet<NodeInfo> _changed = [];

    /// <summary>All nodes, in no order.</summary>
    public IEnumerable<NodeInfo> All => _nodes.Values;

    public NodeInfo? Find(string nodeId) => _nodes.GetValueOrDefault(nodeId);

    /// <summary>Adds a node, or its newer version.</summary>
    public void Set(Node node)
    {
        var info = Find(node.Id) ?? (_nodes[node.Id] = new NodeInfo(node) { Changed = changed => _changed.Add(changed) });
        info.Node = node;
        _changed.Add(info);
    }

    public void Remove(string nodeId)
    {
        if (_nodes.Remove(nodeId, out var info))
        {
            _changed.Add(info);
        }
    }

    /// <summary>The nodes by their floors, lowest first. Changes take effect at the next call, so they do not disturb a reader.</summary>
    public IEnumerable<KeyValuePair<NodeRank, NodeInfo>> ByFloor()
    {
        // A node that was removed and added again has two objects, whose floors may be equal.
        foreach (var node in _changed)
        {
            if (_floors.TryGetValue(node, out var floor) && (floor != NodeRank.Floor(node) || Find(node.Node.Id) != node))
            {
                _floors.Remove(node);
                _ordered.Remove(floor);
            }
        }

        foreach (var node in _changed.Where(node => !_floors.ContainsKey(node) && Find(node.Node.Id) == node))
        {
            _ordered.Add(_floors[node] = NodeRank.Floor(node), node);
        }

        _changed.Clear();
        return _ordered;
    }
}
