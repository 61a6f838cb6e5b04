using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Networks;

/// <summary>A container's ports on single IPv6 addresses of the host. The mesh takes such an address only as a port's scope.</summary>
internal static class IPv6Bindings
{
    public static bool IsIPv6(IPAddress? address) => address?.AddressFamily == AddressFamily.InterNetworkV6;

    public static bool IsOfHost(IPAddress address)
    {
        using var links = Rtnetlink.Open();
        return links.GetAddresses().Any(entry => entry.Address.Equals(address));
    }

    /// <summary>Makes one scoped port of all bindings of a number that has a binding on an IPv6 address.</summary>
    /// <exception cref="ContainerException">Such a port is not TCP, or leads to several ports of the container.</exception>
    public static List<PublishedPort> AsScopes(IEnumerable<PublishedPort> ports) =>
    [
        .. ports.GroupBy(port => (port.Protocol, port.Port))
            .SelectMany(same => same.Any(port => IsIPv6(port.HostIp)) ? [Merged([.. same])] : same.ToList()),
    ];

    private static PublishedPort Merged(List<PublishedPort> same)
    {
        var first = same[0];
        if (first.Protocol != ProtocolType.Tcp)
        {
            throw new ContainerException($"only TCP can be published on one IPv6 address: leave out the address of port {first.Port}");
        }

        if (same.Exists(port => !port.Backends.SequenceEqual(first.Backends)))
        {
            throw new ContainerException(
                $"port {first.Port} is published on an IPv6 address, so it must lead to the same container port on all of its addresses");
        }

        return same.Find(port => port.HostIp is null) ?? first with
        {
            HostIp = null,
            Scope = new([.. same.Select(port => new IPNetwork(port.HostIp!, IsIPv6(port.HostIp) ? 128 : 32)).Distinct()], null),
        };
    }
}
