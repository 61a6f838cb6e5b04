using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Gateway;

/// <summary>A namespace's interface on a <see cref="HostGateway"/>.</summary>
/// <param name="InterfaceName">Its name in that namespace, for example <c>eth1</c>.</param>
public sealed record GatewayEnd(string InterfaceName)
{
    /// <summary>Whether it and other open ends reach each other by their addresses.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Its MAC address; null for one that follows from its IPv4 address.</summary>
    public MacAddress? Mac { get; init; }

    /// <summary>Whether it has an IPv6 address and route. With null, <see cref="HostGatewayOptions.HasIPv6Egress"/> decides.</summary>
    public bool? HasIPv6 { get; init; }

    /// <summary>Whether it reaches IPv6 servers even without <see cref="HostGatewayOptions.HasIPv6Egress"/>, if the gateway can.</summary>
    public bool WantsIPv6Egress { get; init; }

    /// <summary>
    /// Whether the namespace owns its default route once it has been attached. A VPN client replaces or removes that route, and to put
    /// it back would send traffic past the tunnel.
    /// </summary>
    public bool OwnsRoutes { get; init; }
}
