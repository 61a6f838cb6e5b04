using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>What all parts of the tables look at.</summary>
internal sealed class TableContext(SwimCore swim)
{
    public SwimCore Swim { get; } = swim;

    public TimeSpan Now => Swim.Context.Now;

    public GossipProfile Profile => Swim.Context.Profile;

    public Random Random => Swim.Context.Random;

    public Peer Self { get; } = new(swim.Context.Members.Self);

    /// <summary>The others, by name.</summary>
    public Dictionary<string, Peer> Peers { get; } = [];

    /// <summary>Those that this node is attached to, by id.</summary>
    public Dictionary<string, Network> Networks { get; } = [];

    public LamportClock NetworkClock { get; } = new();

    public LamportClock TableClock { get; } = new();

    /// <summary>When an entry or a peer of one of its networks was last dropped for lack of room.</summary>
    public TimeSpan? OverflowedAt { get; set; }

    /// <summary>What is missing comes again with each regular sync, and is dropped again.</summary>
    public bool IsOverflowing => Now - OverflowedAt < 3 * Profile.PushPullInterval;

    /// <summary>For one event at a time.</summary>
    public DbWriter Writer { get; } = new();

    /// <summary>This node or another.</summary>
    public Peer? Find(ReadOnlySpan<byte> name) => name.SequenceEqual(Self.Member.Utf8Name) ? Self : Peers.Find(name);
}
