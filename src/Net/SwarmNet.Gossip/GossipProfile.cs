using System.ComponentModel;

namespace SwarmNet.Gossip;

/// <summary>Timers and multipliers, under memberlist's names. Take a profile and change it by <c>with</c>; members of one pool may have different ones.</summary>
[TypeConverter(typeof(GossipProfileConverter))]
public sealed record GossipProfile
{
    private readonly TimeSpan? _streamTimeout;

    /// <summary>memberlist's <c>DefaultLANConfig</c>, and the defaults of all properties.</summary>
    public static GossipProfile Lan { get; } = new();

    /// <summary>memberlist's <c>DefaultWANConfig</c>.</summary>
    public static GossipProfile Wan { get; } = new()
    {
        ProbeInterval = TimeSpan.FromSeconds(5),
        ProbeTimeout = TimeSpan.FromSeconds(3),
        SuspicionMultiplier = 6,
        GossipInterval = TimeSpan.FromMilliseconds(500),
        GossipNodes = 4,
        GossipToTheDead = TimeSpan.FromSeconds(60),
        PushPullInterval = TimeSpan.FromSeconds(60),
        DefaultStreamTimeout = TimeSpan.FromSeconds(30),
    };

    /// <summary>memberlist's <c>DefaultLocalConfig</c>, for loopback.</summary>
    public static GossipProfile Local { get; } = new()
    {
        ProbeTimeout = TimeSpan.FromMilliseconds(200),
        IndirectChecks = 1,
        SuspicionMultiplier = 3,
        GossipInterval = TimeSpan.FromMilliseconds(100),
        GossipToTheDead = TimeSpan.FromSeconds(15),
        PushPullInterval = TimeSpan.FromSeconds(15),
        RetransmitMultiplier = 2,
        DefaultStreamTimeout = TimeSpan.FromSeconds(1),
    };

    /// <summary>
    /// For a LAN: a death is known to all within 5 s, whatever the pool's size; so a member that stands still for 2.7 s may be taken for dead. One accuser alone needs as long as with
    /// <see cref="Lan"/>.
    /// </summary>
    public static GossipProfile Fast { get; } = new()
    {
        ProbeInterval = TimeSpan.FromMilliseconds(700),
        ProbeTimeout = TimeSpan.FromMilliseconds(250),
        SuspicionMaxMultiplier = 9,
        ConfirmedSuspicion = TimeSpan.FromSeconds(2),
        Witnesses = 4,
        ComparesDigests = true,
    };

    /// <summary>Time between probes, and that a healthy node gives one: 1 s.</summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Time that an ack may take before others are asked to probe: 500 ms.</summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Members asked to probe in our place: 3.</summary>
    public int IndirectChecks { get; init; } = 3;

    /// <summary>Whether a ping goes by TCP too when they are asked: true.</summary>
    public bool PingsByTcp { get; init; } = true;

    /// <summary>A suspicion that two fewer members than this have confirmed lasts this × max(1, log10 n) × <see cref="ProbeInterval"/>: 4.</summary>
    public int SuspicionMultiplier { get; init; } = 4;

    /// <summary>One that nobody confirms lasts so many times as long: 6.</summary>
    public int SuspicionMaxMultiplier { get; init; } = 6;

    /// <summary>How long a confirmed suspicion lasts instead, in a pool of any size. Not in memberlist: null.</summary>
    public TimeSpan? ConfirmedSuspicion { get; init; }

    /// <summary>
    /// Members form a ring by the hashes of their names. So many before a suspect probe it next, and the nearest spends every other probe on it at all times: neither
    /// detection nor confirmation waits for chance. Not in memberlist: 0.
    /// </summary>
    public int Witnesses { get; init; }

    /// <summary>A node that seems slow itself waits up to so many times as long (Lifeguard's local health multiplier): 8.</summary>
    public int AwarenessMax { get; init; } = 8;

    /// <summary>Least time between rounds of gossip: 200 ms. News after a silence goes at once.</summary>
    public TimeSpan GossipInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Members told in a round: 3.</summary>
    public int GossipNodes { get; init; } = 3;

    /// <summary>Time that a dead member is still told, so that it can refute; then it is forgotten: 30 s.</summary>
    public TimeSpan GossipToTheDead { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A message is sent this × ceil(log10(n + 1)) times: 4.</summary>
    public int RetransmitMultiplier { get; init; } = 4;

    /// <summary>Time between exchanges of the whole state over TCP, and as much again for each doubling beyond 32 members: 30 s.</summary>
    public TimeSpan PushPullInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Acks carry a hash of the membership, and a node that differs from two in a row exchanges states at once. Without an <see cref="IStateDelegate"/> the regular
    /// exchange then comes every n / 8 intervals, which costs a member the same at any size. Not in memberlist, which ignores the hash: false.
    /// </summary>
    public bool ComparesDigests { get; init; }

    /// <summary>
    /// If set, the time for a whole TCP exchange. If not, the profile's value (10 s) starts again with each 64 KiB that move, so that a
    /// slow link carries a large state.
    /// </summary>
    public TimeSpan StreamTimeout { get => _streamTimeout ?? DefaultStreamTimeout; init => _streamTimeout = value; }

    internal bool HasStreamTimeout => _streamTimeout is not null;

    private TimeSpan DefaultStreamTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Largest UDP payload: 1400.</summary>
    public int PacketBytes { get; init; } = 1400;

    /// <summary>A copy of the profile named <c>Lan</c>, <c>Wan</c>, <c>Local</c> or <c>Fast</c>, in any case.</summary>
    /// <exception cref="FormatException">There is no profile of that name.</exception>
    public static GossipProfile Parse(string name)
    {
        var profile = name.Trim().ToUpperInvariant() switch
        {
            "LAN" => Lan,
            "WAN" => Wan,
            "LOCAL" => Local,
            "FAST" => Fast,
            _ => throw new FormatException($"\"{name}\" is no gossip profile; use Lan, Wan, Local or Fast."),
        };
        return profile with { };
    }

    internal int Transmissions(int members) => RetransmitMultiplier * (int)Math.Ceiling(Math.Log10(members + 1));

    internal TimeSpan ScaledSuspicion(int members) => SuspicionMultiplier * Math.Max(1, Math.Log10(members)) * ProbeInterval;

    internal void Validate()
    {
        var (moment, day) = (TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(1));
        GossipOptions.Within(ProbeInterval, 2 * moment, TimeSpan.FromMinutes(10));
        GossipOptions.Within(ProbeTimeout, moment, ProbeInterval - moment);
        GossipOptions.Within(IndirectChecks, 0, 16);
        GossipOptions.Within(SuspicionMultiplier, 1, 100);
        GossipOptions.Within(SuspicionMaxMultiplier, 1, 100);
        GossipOptions.Within(ConfirmedSuspicion ?? day, ProbeInterval, day, nameof(ConfirmedSuspicion));
        GossipOptions.Within(Witnesses, 0, 100);
        GossipOptions.Within(AwarenessMax, 1, 100);
        GossipOptions.Within(GossipInterval, moment, day);
        GossipOptions.Within(GossipNodes, 1, 100);
        GossipOptions.Within(GossipToTheDead, moment, day);
        GossipOptions.Within(RetransmitMultiplier, 1, 100);
        GossipOptions.Within(PushPullInterval, moment, day);
        GossipOptions.Within(StreamTimeout, moment, day);

        // The longest name and metadata under the longest label must fit.
        GossipOptions.Within(PacketBytes, 1200, 65_000);
    }
}
