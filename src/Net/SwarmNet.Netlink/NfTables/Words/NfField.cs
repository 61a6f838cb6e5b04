namespace SwarmNet.Netlink.NfTables;

/// <summary>
/// Something of a packet that a rule can compare or look up (<see cref="NfMatches"/>), as nft(8) has <c>ip saddr</c> or <c>iifname</c>. It
/// knows the protocol that it is a part of, and the rule tests for that first. As a key of a set it has the bytes named here.
/// </summary>
public readonly record struct NfField
{
    private readonly Origin _origin;
    private readonly uint _key;
    private readonly int _offset;

    private NfField(Origin origin, uint key, int offset, int length) => (_origin, _key, _offset, Length) = (origin, key, offset, length);

    private enum Origin
    {
        Payload,
        Meta,
        Conntrack,
        Socket,
    }

    /// <summary><c>ether saddr</c>: 6 bytes.</summary>
    public static NfField EtherSource => Payload(NfPayloadBase.LinkLayer, 6, 6) with { NeedsEthernet = true };

    /// <summary><c>ether daddr</c>: 6 bytes.</summary>
    public static NfField EtherDestination => Payload(NfPayloadBase.LinkLayer, 0, 6) with { NeedsEthernet = true };

    /// <summary><c>arp saddr ip</c>: 4 bytes.</summary>
    public static NfField ArpSender => Payload(NfPayloadBase.Network, 14, 4) with { Network = NfFamily.Arp };

    /// <summary><c>ip saddr</c>: 4 bytes.</summary>
    public static NfField Ipv4Source => Payload(NfPayloadBase.Network, 12, 4) with { Network = NfFamily.Ip };

    /// <summary><c>ip daddr</c>: 4 bytes.</summary>
    public static NfField Ipv4Destination => Payload(NfPayloadBase.Network, 16, 4) with { Network = NfFamily.Ip };

    /// <summary><c>ip6 saddr</c>: 16 bytes.</summary>
    public static NfField Ipv6Source => Payload(NfPayloadBase.Network, 8, 16) with { Network = NfFamily.Ip6 };

    /// <summary><c>ip6 daddr</c>: 16 bytes.</summary>
    public static NfField Ipv6Destination => Payload(NfPayloadBase.Network, 24, 16) with { Network = NfFamily.Ip6 };

    /// <summary><c>meta l4proto</c>: 1 byte.</summary>
    public static NfField Protocol => Meta(NfMetaKey.L4Protocol, 1);

    /// <summary><c>th sport</c>: 2 bytes, big endian. The rule, or the same key, must name the protocol first.</summary>
    public static NfField SourcePort => Payload(NfPayloadBase.Transport, 0, 2) with { NeedsPorts = true };

    /// <summary><c>th dport</c>: 2 bytes, big endian. The rule, or the same key, must name the protocol first.</summary>
    public static NfField DestinationPort => Payload(NfPayloadBase.Transport, 2, 2) with { NeedsPorts = true };

    /// <summary><c>iifname</c>: 16 bytes, filled with zeros.</summary>
    public static NfField InInterfaceName => Meta(NfMetaKey.InInterfaceName, 16);

    /// <summary><c>oifname</c>: 16 bytes, filled with zeros.</summary>
    public static NfField OutInterfaceName => Meta(NfMetaKey.OutInterfaceName, 16);

    /// <summary><c>iif</c>, the index: 4 bytes, host order.</summary>
    public static NfField InInterface => Meta(NfMetaKey.InInterface, 4);

    /// <summary><c>oif</c>, the index: 4 bytes, host order.</summary>
    public static NfField OutInterface => Meta(NfMetaKey.OutInterface, 4);

    /// <summary><c>iifgroup</c>: 4 bytes, host order.</summary>
    public static NfField InInterfaceGroup => Meta(NfMetaKey.InInterfaceGroup, 4);

    /// <summary><c>oifgroup</c>: 4 bytes, host order.</summary>
    public static NfField OutInterfaceGroup => Meta(NfMetaKey.OutInterfaceGroup, 4);

    /// <summary><c>meta iiftype</c>, ARPHRD_*: 2 bytes, host order.</summary>
    public static NfField InInterfaceType => Meta(NfMetaKey.InInterfaceType, 2);

    /// <summary><c>meta oiftype</c>, ARPHRD_*: 2 bytes, host order.</summary>
    public static NfField OutInterfaceType => Meta(NfMetaKey.OutInterfaceType, 2);

    /// <summary><c>meta mark</c>: 4 bytes, host order.</summary>
    public static NfField Mark => Meta(NfMetaKey.Mark, 4);

    /// <summary><c>meta skuid</c>, the owner of the socket that sends: 4 bytes, host order.</summary>
    public static NfField SocketUser => Meta(NfMetaKey.SocketUser, 4);

    /// <summary><c>ct mark</c>: 4 bytes, host order.</summary>
    public static NfField ConntrackMark => Conntrack(NfCtKey.Mark, 4);

    /// <summary><c>socket mark</c>, of the socket that will receive: 4 bytes, host order.</summary>
    public static NfField SocketMark => Socket(NfSocketKey.Mark, 4);

    /// <summary>In bytes.</summary>
    public int Length { get; private init; }

    internal NfFamily? Network { get; private init; }

    internal bool NeedsEthernet { get; private init; }

    internal bool NeedsPorts { get; private init; }

    internal bool IsHostOrder => _origin != Origin.Payload;

    /// <summary>Any bytes of a header (nft: <c>@th,96,24</c>, but in bytes). No protocol is tested for them.</summary>
    /// <param name="header">Where offsets count from.</param>
    /// <param name="offset">In bytes.</param>
    /// <param name="length">In bytes, 1 to 16.</param>
    public static NfField Payload(NfPayloadBase header, int offset, int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(length);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, 16);
        return new NfField(Origin.Payload, (uint)header, offset, length);
    }

    internal static NfField Meta(NfMetaKey key, int length) => new(Origin.Meta, (uint)key, 0, length);

    internal static NfField Conntrack(NfCtKey key, int length) => new(Origin.Conntrack, (uint)key, 0, length);

    internal static NfField Socket(NfSocketKey key, int length, uint level = 0) => new(Origin.Socket, (uint)key, (int)level, length);

    /// <summary>The first bytes of a part of a header.</summary>
    internal NfField First(int bytes) => this with { Length = bytes };

    internal NfRule Load(NfRule rule, NfRegister to) => _origin switch
    {
        Origin.Meta => rule.Meta((NfMetaKey)_key, to),
        Origin.Conntrack => rule.Conntrack((NfCtKey)_key, to),
        Origin.Socket => rule.Socket((NfSocketKey)_key, to, (uint)_offset),
        _ => rule.Payload((NfPayloadBase)_key, _offset, Length, to),
    };
}
