using System.Net;
using System.Net.Sockets;
using SwarmNet.Gossip;
using SwarmNet.Overlay.WireGuard;

namespace SwarmNet.Features.WireGuard;

/// <summary>A node's addresses.</summary>
/// <param name="Gossip">Where other nodes send gossip.</param>
/// <param name="DataPath">Where they send VXLAN packets.</param>
/// <param name="Local">The source of its own VXLAN packets.</param>
/// <param name="Listen">What its gossip is bound to.</param>
/// <param name="IsOwn">Whether the host has an address.</param>
internal sealed record HostAddresses(IPAddress Gossip, IPAddress DataPath, IPAddress Local, IPAddress Listen, Func<IPAddress, bool> IsOwn)
{
    private const ProtocolType Esp = ProtocolType.IPSecEncapsulatingSecurityPayload;

    public bool HasAlias => PeerMesh.AddressRange.Contains(Gossip);

    /// <summary>Whether a manager sees it at an address that it neither has nor announces.</summary>
    public bool IsBehindNat(WireGuardPlan plan) => HasAlias
        || (IPAddress.TryParse(plan.ObservedAddr, out var seen) && !seen.Equals(Gossip) && !seen.Equals(DataPath) && !IsOwn(seen));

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
