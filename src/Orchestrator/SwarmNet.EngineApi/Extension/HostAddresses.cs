using System.Net;
using System.Net.Sockets;
using SwarmNet.Gossip;
using SwarmNet.Protocol;
using SwarmNet.WireGuard;

namespace SwarmNet.EngineApi;

/// <summary>A node's addresses.</summary>
/// <param name="Gossip">Where other nodes send gossip.</param>
/// <param name="DataPath">Where they send VXLAN packets.</param>
/// <param name="Local">The source of its own VXLAN packets.</param>
/// <param name="Listen">What its gossip is bound to.</param>
/// <param name="IsOwn">Whether the host has an address.</param>
internal sealed record HostAddresses(IPAddress Gossip, IPAddress DataPath, IPAddress Local, IPAddress Listen, Func<IPAddress, bool> IsOwn)
{
    private const ProtocolType Esp = ProtocolType.IPSecEncapsulatingSecurityPayload;

    /// <summary>Only its route is looked up, which is the default one (RFC 3849).</summary>
    private const string AnyIPv6Host = "2001:db8::1";

    private static readonly IPNetwork[] s_private =
        [.. new[] { "10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16" }.Select(text => IPNetwork.Parse(text))];

    /// <summary>The source address of the host's route to an address; null without a route.</summary>
    public Func<string, IPAddress?> SourceToward { get; init; } = _ => null;

    public bool HasAlias => PeerMesh.AddressRange.Contains(Gossip);

    /// <summary>Whether it joins, or has joined, with an IPv6 address. Its address in the tunnel is then its only IPv4 address.</summary>
    public bool IsIPv6Only => Gossip.AddressFamily == AddressFamily.InterNetworkV6 || PeerMesh.AddressRange.Contains(Local);

    /// <summary>The address from which it reaches the internet over IPv6 now; null if it does not.</summary>
    public IPAddress? IPv6 => SourceToward(AnyIPv6Host) is { IsIPv6LinkLocal: false } address ? address : null;

    public static bool IsPrivate(string address) =>
        IPAddress.TryParse(address, out var parsed) && s_private.Any(range => range.Contains(parsed));

    /// <summary>
    /// Whether a manager sees it at an address that it neither has nor announces. A connection over IPv6 shows nothing about IPv4. The
    /// host then counts as behind NAT if its address is private and another node's is not, because that node cannot send there.
    /// </summary>
    public bool IsBehindNat(WireGuardPlan plan) => HasAlias || IsIPv6Only || (IPAddress.TryParse(plan.ObservedAddr, out var seen)
        && (seen.AddressFamily == AddressFamily.InterNetwork
            ? !seen.Equals(Gossip) && !seen.Equals(DataPath) && !IsOwn(seen)
            : IsPrivate($"{Gossip}")
                && plan.Members.Any(member => member.Host is { IsBehindNat: false, GossipAddr: [_, ..] other } && !IsPrivate(other))));

    /// <summary>ESP passes the tunnel during the switch, until encrypted networks can do without it.</summary>
    public TunneledPort[] Ports(ushort dataPathPort)
    {
        var gossip = !Listen.Equals(IPAddress.Any) && !Listen.Equals(IPAddress.IPv6Any) ? Listen : !HasAlias && IsOwn(Gossip) ? Gossip
            : Local;
        return
        [
            new(ProtocolType.Udp, GossipOptions.DefaultPort, gossip, Gossip),
            new(ProtocolType.Tcp, GossipOptions.DefaultPort, gossip, Gossip),
            new(ProtocolType.Udp, dataPathPort, Local, DataPath),
            new(Esp, 0, Local, DataPath),
        ];
    }
}
