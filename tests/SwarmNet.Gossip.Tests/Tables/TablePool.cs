using SwarmNet.Gossip.Simulator;
using SwarmNet.Gossip.Tables;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>A simulated pool whose members have tables.</summary>
internal sealed class TablePool
{
    public const string Net = "net";
    public const string Table = "table";

    private readonly Queue<TableDelegates> _unattached = [];
    private readonly ErrorLog _log = new();

    // So many members announce no digests, as Docker Engines and earlier releases do.
    private int _earlier;

    /// <summary>All but the last <paramref name="outsiders"/> are on the network, and have come to rest.</summary>
    public TablePool(int size, int outsiders = 0, GossipProfile? profile = null, int earlier = 0)
    {
        _earlier = earlier;
        Simulation = SimulatedPool.Formed(size, TestSeed.Next(), profile ?? GossipProfile.Lan, Configure);
        Nodes = [.. Simulation.Nodes.Select(node => new TableNode(node, _unattached.Dequeue()))];
        var attached = Nodes[..^outsiders];
        attached.ForEach(node => node.JoinNetwork());
        Until(() => attached.All(node => node.Network is { IsSynced: true } network && network.Peers.Count == attached.Count - 1), 35, "all know who is on the network");
        Run(5);
    }

    public SimulatedPool Simulation { get; }

    /// <summary>Those that run.</summary>
    public List<TableNode> Nodes { get; }

    public TableNode this[int index] => Nodes[index];

    /// <summary>Another member, which joins the pool.</summary>
    public TableNode Start(int? host = null, string? name = null)
    {
        TableNode node = new(Simulation.Start(options => Configure(options with { Name = name ?? options.Name }), host), _unattached.Dequeue());
        node.Swim.Join(Nodes[0].Swim);
        Nodes.Add(node);
        return node;
    }

    public TableNode Kill(int index)
    {
        var node = Nodes[index];
        node.Swim.IsStopped = Nodes.Remove(node);
        return node;
    }

    /// <summary>Null ends it.</summary>
    public void Isolate(TableNode? node) => Simulation.IsCut = (from, to) => from == node?.Swim || to == node?.Swim;

    public void Run(double seconds)
    {
        Simulation.Run(TimeSpan.FromSeconds(seconds));
        _log.Check();
    }

    public void Until(Func<bool> condition, double seconds, string what)
    {
        try
        {
            Simulation.RunUntil(condition, TimeSpan.FromSeconds(seconds), what);
        }
        finally
        {
            _log.Check();
        }
    }

    /// <summary>See <see cref="TableNode.Text"/>.</summary>
    public void UntilAllHave(string text, double seconds) => Until(() => Nodes.All(node => node.Network is null || node.Text == text), seconds, $"all have \"{text}\"");

    private GossipOptions Configure(GossipOptions options)
    {
        TableDelegates delegates = new();
        _unattached.Enqueue(delegates);
        options = delegates.Configure(options with { Logger = _log, Compress = false });
        return _earlier-- > 0 ? options with { DelegateVersion = default } : options;
    }
}
