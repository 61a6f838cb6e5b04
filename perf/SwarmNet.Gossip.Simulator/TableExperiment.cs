using SwarmNet.Gossip.Tables;

namespace SwarmNet.Gossip.Simulator;

/// <summary>
/// The tables of one network at a swarm's sizes. An endpoint is two rows with the lengths of a task's. Every member holds all rows, so one
/// process has room for many members or for many endpoints, but not for both.
/// </summary>
internal sealed class TableExperiment
{
    private const string NetworkId = "0123456789012345678901234";

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(10);

    private readonly Queue<TableDelegates> _unattached = [];
    private readonly List<(SimulatedNode Node, TableCore Tables)> _members = [];
    private readonly SimulatedPool _pool;
    private readonly bool _comparesDigests;
    private readonly int _rows;

    /// <summary>Without <paramref name="comparesDigests"/> the members speak Docker's protocol.</summary>
    public TableExperiment(int members, int endpoints, bool comparesDigests, int seed)
    {
        (_comparesDigests, _rows) = (comparesDigests, 2 * endpoints);
        _pool = SimulatedPool.Formed(members, seed, GossipProfile.Fast, Configure);
        _pool.Nodes.ForEach(Attach);
        _pool.RunUntil(() => _members.TrueForAll(member => IsSynced(member.Tables)), s_limit, "all are on the network");
        for (var i = 0; i < endpoints; i++)
        {
            Create(i % members);
        }

        _pool.RunUntil(() => _members.TrueForAll(member => member.Tables.Rows.Count == _rows), s_limit, "all have all endpoints");
        _pool.Run(TimeSpan.FromSeconds(40));
    }

    /// <summary>What each member sends in a second when nothing changes.</summary>
    public double IdleBytes() => _pool.Bytes(90);

    /// <summary>Seconds until a new member has all endpoints.</summary>
    public double Join()
    {
        var node = _pool.Start(Configure);
        Attach(node);
        node.Join(_members[0].Node);
        return _pool.RunUntil(() => _members[^1].Tables.Rows.Count == _rows, s_limit, "the new member has all endpoints").TotalSeconds;
    }

    private bool IsSynced(TableCore tables) =>
        tables.Context.Networks[NetworkId] is { IsSynced: true } network && network.Peers.Count == _members.Count - 1;

    private void Create(int member)
    {
        var ((node, tables), key) = (_members[member], _pool.Random.GetHexString(64));
        node.Run(_ =>
        {
            tables.Entries.Create(NetworkId, "endpoint_table", key, new byte[140]);
            tables.Entries.Create(NetworkId, "overlay_peer_table", key, new byte[45]);
        });
    }

    private void Attach(SimulatedNode node)
    {
        var tables = _unattached.Dequeue().Attach(node.Core);
        _members.Add((node, tables));
        node.Run(_ => tables.Attachments.Join(NetworkId));
    }

    private GossipOptions Configure(GossipOptions options)
    {
        TableDelegates delegates = new();
        _unattached.Enqueue(delegates);
        options = delegates.Configure(options with { Compress = false });
        return _comparesDigests ? options : options with { DelegateVersion = default };
    }
}
