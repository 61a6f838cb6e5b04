using System.Net;
using System.Net.Sockets;
using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A GRE tunnel (RFC 2784): of kind gre or gretap, and with IPv6 addresses ip6gre or ip6gretap.</summary>
public sealed record GreSpec : LinkSpec
{
    // IP6_TNL_F_CAP_* of net/ip6_tunnel.h: what the kernel has found out about the addresses.
    private const uint Ipv6Capabilities = 0x70000;

    /// <summary>The other end; null = any. <c>::</c> = any, and the tunnel runs over IPv6.</summary>
    public IPAddress? Remote { get; init; }

    /// <summary>Source address of the tunnel packets, or null.</summary>
    public IPAddress? Local { get; init; }

    /// <summary>Carries Ethernet frames instead of IP packets.</summary>
    public bool IsTap { get; init; }

    /// <summary>Index of the link by which the tunnel packets leave; 0 = by the routes.</summary>
    public int Link { get; init; }

    /// <summary>What received packets must have.</summary>
    public GreHeader Input { get; init; }

    /// <summary>What sent packets get.</summary>
    public GreHeader Output { get; init; }

    /// <summary>TTL or hop limit of the tunnel packets; 0 = that of the packet inside.</summary>
    public byte Ttl { get; init; }

    /// <summary>IPv4: TOS of the tunnel packets; 1 = inherit.</summary>
    public byte Tos { get; init; }

    /// <summary>IPv4: tunnel packets have the don't-fragment bit.</summary>
    public bool PathMtuDiscovery { get; init; } = true;

    /// <summary>IPv6: into how many more tunnels its packets may go (RFC 2473 §4.1.1); null = they do not say. ip-link(8) makes it 4.</summary>
    public byte? EncapsulationLimit { get; init; }

    /// <summary>IPv6: IP6_TNL_F_* of <c>linux/ip6_tunnel.h</c>, for what is taken from the packet inside: 2 traffic class, 4 flow label, 0x20 mark.</summary>
    public uint Ipv6Flags { get; init; }

    /// <summary>Mark by which the tunnel packets are routed.</summary>
    public uint Mark { get; init; }

    /// <summary>Addresses and key come with each packet, from a route or a BPF program (<c>external</c>).</summary>
    public bool CollectMetadata { get; init; }

    /// <inheritdoc/>
    public override string Kind => (IsIPv6, IsTap) switch
    {
        (false, false) => "gre",
        (false, true) => "gretap",
        (true, false) => "ip6gre",
        (true, true) => "ip6gretap",
    };

    private bool IsIPv6 => (Remote ?? Local)?.AddressFamily == AddressFamily.InterNetworkV6;

    internal static GreSpec Read(string name, bool isTap, ref AttributePicker data)
    {
        data.DropZeros(IFLA_GRE_IGNORE_DF, IFLA_GRE_ERSPAN_VER, IFLA_GRE_FLOWINFO);
        if (data.Peek(IFLA_GRE_ENCAP_TYPE).UInt16 == 0)
        {
            data.Drop(IFLA_GRE_ENCAP_TYPE, IFLA_GRE_ENCAP_FLAGS, IFLA_GRE_ENCAP_SPORT, IFLA_GRE_ENCAP_DPORT); // it is not inside UDP
        }

        uint flags = (data.Take<uint>(IFLA_GRE_FLAGS) ?? 0) & ~Ipv6Capabilities;
        byte? limit = data.Take<byte>(IFLA_GRE_ENCAP_LIMIT);
        IPAddress? remote = data.TakeAddress(IFLA_GRE_REMOTE);
        IPAddress? local = data.TakeAddress(IFLA_GRE_LOCAL);
        return new GreSpec
        {
            Name = name,
            Remote = IPAddress.Any.Equals(remote) ? null : remote,
            Local = IPAddress.Any.Equals(local) || IPAddress.IPv6Any.Equals(local) ? null : local,
            IsTap = isTap,
            Link = data.Take<int>(IFLA_GRE_LINK) ?? 0,
            Input = GreHeader.Take(ref data, IFLA_GRE_IFLAGS, IFLA_GRE_IKEY),
            Output = GreHeader.Take(ref data, IFLA_GRE_OFLAGS, IFLA_GRE_OKEY),
            Ttl = data.Take<byte>(IFLA_GRE_TTL) ?? 0,
            Tos = data.Take<byte>(IFLA_GRE_TOS) ?? 0,
            PathMtuDiscovery = data.TakeBool(IFLA_GRE_PMTUDISC) ?? true,
            EncapsulationLimit = (flags & IP6_TNL_F_IGN_ENCAP_LIMIT) == 0 ? limit : null,
            Ipv6Flags = flags & ~IP6_TNL_F_IGN_ENCAP_LIMIT,
            Mark = data.Take<uint>(IFLA_GRE_FWMARK) ?? 0,
            CollectMetadata = data.TakeFlag(IFLA_GRE_COLLECT_METADATA),
            OtherData = data.Rest(),
        };
    }

    internal override void WriteData(NetlinkWriter writer, bool create)
    {
        if (Local is not null && Remote is not null && Local.AddressFamily != Remote.AddressFamily)
        {
            throw new ArgumentException($"The ends of {Name} must be of one address family, not {Local} and {Remote}.");
        }

        if (IsIPv6 && (Tos != 0 || !PathMtuDiscovery))
        {
            throw new ArgumentException($"{Name} runs over IPv6, which has no TOS and always discovers the MTU of the path.");
        }

        if (!IsIPv6 && (EncapsulationLimit is not null || Ipv6Flags != 0))
        {
            throw new ArgumentException($"{Name} runs over IPv4, which has no encapsulation limit and no flags of IPv6.");
        }

        writer.PutOptional(IFLA_GRE_REMOTE, Remote);
        writer.PutOptional(IFLA_GRE_LOCAL, Local);
        writer.Put(IFLA_GRE_LINK, Link);
        Input.Write(writer, IFLA_GRE_IFLAGS, IFLA_GRE_IKEY);
        Output.Write(writer, IFLA_GRE_OFLAGS, IFLA_GRE_OKEY);
        writer.Put(IFLA_GRE_TTL, Ttl);
        writer.Put(IFLA_GRE_FWMARK, Mark);
        writer.PutFlag(IFLA_GRE_COLLECT_METADATA, CollectMetadata);
        if (IsIPv6)
        {
            writer.Put(IFLA_GRE_ENCAP_LIMIT, EncapsulationLimit ?? 0);
            writer.Put(IFLA_GRE_FLAGS, Ipv6Flags | (EncapsulationLimit is null ? IP6_TNL_F_IGN_ENCAP_LIMIT : 0));
        }
        else
        {
            writer.Put(IFLA_GRE_TOS, Tos);
            writer.Put(IFLA_GRE_PMTUDISC, PathMtuDiscovery);
        }
    }
}
