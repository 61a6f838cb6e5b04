using System.Text;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>What all parts of a core look at.</summary>
internal sealed class SwimContext(GossipOptions options, MemberTable members, ISwimTransport transport, Random random)
{
    private uint _seqNo;

    public GossipOptions Options { get; } = options;

    public GossipProfile Profile { get; } = options.Profile;

    public MemberTable Members => members;

    public ISwimTransport Transport => transport;

    public Random Random => random;

    public GuardedDelegates Delegates { get; } = new(options);

    public Strangers Strangers { get; } = new(options.Logger);

    public Layers Layers { get; set; } = new(
        options.Keyring, Encoding.UTF8.GetBytes(options.Label), options.Compress, (byte)(options.ProtocolVersion == 1 ? 0 : 1), options.VerifyIncoming, options.VerifyOutgoing);

    /// <summary>Since any fixed start.</summary>
    public TimeSpan Now { get; set; }

    /// <summary>Lifeguard's local health multiplier (section IV-A): 0 for a healthy node.</summary>
    public int Health { get; set => field = Math.Clamp(value, 0, Profile.AwarenessMax - 1); }

    /// <summary>Told again and again while a large stream arrives. Only the host of the address means anything.</summary>
    public Action<MemberAddress>? Receiving { get; set; }

    /// <summary>Whether the delegate's state is being kept in step by other means than the regular exchange.</summary>
    public Func<bool>? IsStateCompared { get; set; }

    public uint NextSeqNo() => ++_seqNo;

    /// <summary>A random moment of the coming interval, so that members do not act in step.</summary>
    public TimeSpan Stagger(TimeSpan interval) => Now + (random.NextDouble() * interval);
}
