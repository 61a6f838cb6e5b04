using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Acceleration;

namespace SwarmNet.Overlay.Networks;

/// <summary>The beginning and the end of an <see cref="OverlayNetwork"/>'s own namespace.</summary>
internal static class OverlayNamespace
{
    /// <returns>The namespace, and whether there was none when the call began. Concurrent callers get the same one.</returns>
    /// <exception cref="OverlayException">
    /// Something else is at its path; or it would be new, and its addresses collide with a route or an address of the host.
    /// </exception>
    public static (NetworkNamespace Namespace, bool IsNew) OpenOrCreate(OverlayNetworkOptions options)
    {
        if (EndpointNamespace.TryOpen(options.NamespacePath) is { } found)
        {
            return (found, false);
        }

        if (!options.MayOverlapHost)
        {
            CheckCollisions(options);
        }

        try
        {
            return (NetworkNamespace.OpenOrCreate(options.NamespacePath), true);
        }
        catch (LinuxException e) when (e.Errno is Errno.EINVAL or Errno.EBUSY or Errno.ENXIO)
        {
            throw new OverlayException(
                $"Network {options.Id} cannot be made at {options.NamespacePath}, which is something other than a network namespace: "
                + "give it another NamespacePath.", e);
        }
    }

    /// <summary>False once the pin has been removed, or leads to a later namespace.</summary>
    public static bool IsPinned(NetworkNamespace ns)
    {
        using NetworkNamespace? pinned = EndpointNamespace.TryOpen(ns.Path);
        return pinned?.Id == ns.Id;
    }

    /// <summary>Whether it is a host's or a container's: it is the caller's own, or has links in use and none of a network's.</summary>
    public static bool IsForeign(NetworkNamespace ns, IReadOnlyList<LinkEntry> links) =>
        ns.Id == NetworkNamespace.HomeId || (!links.Any(IsOurs) && links.Any(static link => link.IsUp && link.Name != "lo"));

    /// <summary>Whether a network has made this link.</summary>
    public static bool IsOurs(LinkEntry link) => NetworkEndpoints.IsPort(link)
        || link is { Name: "vxlan0", Vxlan.Proxy: true } or { Name: TransitLink.Name, Kind: "veth" }
        || (link is { Name: "br0", Kind: "bridge" } && $"{link.Address}".StartsWith("02:42:", StringComparison.Ordinal));

    /// <summary>Removes it with its links. Those would go later, in the background; until then the VNI would count as in use and endpoints would keep their interfaces.</summary>
    /// <param name="ns">The namespace.</param>
    /// <param name="links">A socket in it.</param>
    public static void Delete(NetworkNamespace ns, Rtnetlink links)
    {
        links.Execute(new RtnetlinkBatch().DeleteGroup(NetworkPlanner.EndpointGroup));
        foreach (LinkEntry tunnel in links.GetLinks().Where(static link => link.Kind == "vxlan" || link.Name == TransitLink.Name))
        {
            QuickDeletion.Run(ns, links, tunnel);
        }

        if (IsPinned(ns))
        {
            NetworkNamespace.Delete(ns.Path);
        }
    }

    private static void CheckCollisions(OverlayNetworkOptions options)
    {
        using Rtnetlink host = Rtnetlink.Open(options.HostNamespace);
        IEnumerable<IPNetwork> subnets = options.Subnets.Where(_ => !options.IsIngress)
            .Select(static subnet => new IPNetwork(subnet.Subnet.Network, subnet.Subnet.Length));
        foreach (IPNetwork subnet in options.IPv6Subnet is { } ipv6 ? subnets.Append(ipv6) : subnets)
        {
            if (HostRoutes.FindCollision(subnet, host.GetAddresses(), host.GetLinks()) is { } collision)
            {
                throw new OverlayException(
                    $"The subnet {subnet} of network {options.Id} overlaps {collision} of this host, which its endpoints could not reach then: give the network another subnet.");
            }
        }
    }
}
