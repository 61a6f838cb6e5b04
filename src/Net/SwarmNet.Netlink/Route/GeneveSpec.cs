using System.Net;
using System.Net.Sockets;
using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A Geneve tunnel (RFC 8926). What is null is left to the kernel, which refuses a change that names a checksum or <see cref="CollectMetadata"/>.</summary>
public sealed record GeneveSpec : LinkSpec
{
    /// <summary>Virtual network identifier, 24 bits.</summary>
    public uint Vni { get; init; }

    /// <summary>The other end.</summary>
    public IPAddress? Remote { get; init; }

    /// <summary>UDP port; not sent in a change.</summary>
    public ushort Port { get; init; } = 6081;

    /// <summary>TTL of the tunnel packets; 0 = the host's default.</summary>
    public byte Ttl { get; init; }

    /// <summary>Tunnel packets take the TTL of the packet inside, and not <see cref="Ttl"/>.</summary>
    public bool TtlInherit { get; init; }

    /// <summary>TOS of the tunnel packets; 1 = inherit.</summary>
    public byte Tos { get; init; }

    /// <summary>The don't-fragment bit of tunnel packets over IPv4, as with VXLAN.</summary>
    public VxlanDf Df { get; init; }

    /// <summary>Flow label of tunnel packets over IPv6, 20 bits.</summary>
    public uint FlowLabel { get; init; }

    /// <summary>UDP checksum over IPv4.</summary>
    public bool? UdpChecksum { get; init; }

    /// <summary>Send without UDP checksum over IPv6.</summary>
    public bool? UdpZeroChecksum6Tx { get; init; }

    /// <summary>Accept packets without UDP checksum over IPv6.</summary>
    public bool? UdpZeroChecksum6Rx { get; init; }

    /// <summary>Other end, identifier and options come with each packet, from a route or a BPF program (<c>external</c>).</summary>
    public bool CollectMetadata { get; init; }

    /// <inheritdoc/>
    public override string Kind => "geneve";

    internal static GeneveSpec Read(string name, ref AttributePicker data) => new()
    {
        Name = name,
        Vni = data.Take<uint>(IFLA_GENEVE_ID) ?? 0,
        Remote = (data.TakeAddress(IFLA_GENEVE_REMOTE) ?? data.TakeAddress(IFLA_GENEVE_REMOTE6)) is { } remote && !remote.Equals(IPAddress.Any) ? remote : null,
        Port = data.TakeBigEndian16(IFLA_GENEVE_PORT) ?? 0,
        Ttl = data.Take<byte>(IFLA_GENEVE_TTL) ?? 0,
        TtlInherit = data.TakeBool(IFLA_GENEVE_TTL_INHERIT) ?? false,
        Tos = data.Take<byte>(IFLA_GENEVE_TOS) ?? 0,
        Df = data.Take<VxlanDf>(IFLA_GENEVE_DF) ?? default,
        FlowLabel = data.TakeBigEndian32(IFLA_GENEVE_LABEL) ?? 0,
        UdpChecksum = data.TakeBool(IFLA_GENEVE_UDP_CSUM),
        UdpZeroChecksum6Tx = data.TakeBool(IFLA_GENEVE_UDP_ZERO_CSUM6_TX),
        UdpZeroChecksum6Rx = data.TakeBool(IFLA_GENEVE_UDP_ZERO_CSUM6_RX),
        CollectMetadata = data.TakeFlag(IFLA_GENEVE_COLLECT_METADATA),
        OtherData = data.Rest(),
    };

    internal override void WriteData(NetlinkWriter writer, bool create)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Vni, 0xffffffu);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(FlowLabel, 0xfffffu);
        writer.Put(IFLA_GENEVE_ID, Vni);
        writer.PutOptional(Remote?.AddressFamily == AddressFamily.InterNetwork ? IFLA_GENEVE_REMOTE : IFLA_GENEVE_REMOTE6, Remote);
        if (create)
        {
            writer.PutBigEndian(IFLA_GENEVE_PORT, Port); // refused in a change even when it is the same
        }

        writer.Put(IFLA_GENEVE_TTL, Ttl);
        writer.PutOptional<bool>(IFLA_GENEVE_TTL_INHERIT, TtlInherit ? true : null); // beside this attribute, even as false, the kernel passes over the TTL
        writer.Put(IFLA_GENEVE_TOS, Tos);
        writer.Put(IFLA_GENEVE_DF, (byte)Df);
        writer.PutBigEndian(IFLA_GENEVE_LABEL, FlowLabel);
        writer.PutOptional(IFLA_GENEVE_UDP_CSUM, UdpChecksum);
        writer.PutOptional(IFLA_GENEVE_UDP_ZERO_CSUM6_TX, UdpZeroChecksum6Tx);
        writer.PutOptional(IFLA_GENEVE_UDP_ZERO_CSUM6_RX, UdpZeroChecksum6Rx);
        writer.PutFlag(IFLA_GENEVE_COLLECT_METADATA, CollectMetadata);
    }
}
