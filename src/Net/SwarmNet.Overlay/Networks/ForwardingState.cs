using System.Net;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// What a VXLAN device without learning must know of remote endpoints; the kernel's three tables as plain values.
/// </summary>
internal sealed class ForwardingState
{
    /// <summary>Endpoint address → MAC: permanent neighbours of the VXLAN device, from which it answers ARP and neighbour solicitations itself.</summary>
    public Dictionary<IPAddress, MacAddress> Neighbours { get; } = [];

    /// <summary>MAC → VTEP: the VXLAN device's own forwarding entries (`bridge fdb … self dst`).</summary>
    public Dictionary<MacAddress, IPAddress> Tunnels { get; } = [];

    /// <summary>
    /// MACs that the bridge expects behind the VXLAN port (`bridge fdb … master static`). Without them the bridge floods the
    /// first frames to every local endpoint.
    /// </summary>
    public HashSet<MacAddress> Ports { get; } = [];
}
