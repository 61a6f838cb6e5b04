using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Acceleration;

namespace SwarmNet.Overlay.Networks;

/// <summary>The beginning and the end of an <see cref="OverlayNetwork"/>'s own namespace.</summary>
internal static class OverlayNamespace
{
    /// <exception cref="OverlayException">It would be new, and its addresses collide with a route or an address of the host.</exception>
    public static (NetworkNamespace Namespace, bool IsNew) OpenOrCreate(OverlayNetworkOptions options)
    {
        try
        {
            return (NetworkNamespace.Open(options.NamespacePath), false);
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.EINVAL)
        {
            using Rtnetlink host = Rtnetlink.Open(options.HostNamespace);
            IEnumerable<IPNetwork> subnets = options.Subnets.Where(_ => !options.IsIngress)
                .Select(static subnet => new IPNetwork(subnet.Subnet.Network, subnet.Subnet.Length));
            foreach (IPNetwork subnet in options.IPv6Subnet is { } ipv6 ? subnets.Append(ipv6) : subnets)
            {
                if (HostRoutes.FindCollision(subnet, host.GetRoutes(), host.GetAddresses(), host.GetLinks()) is { } collision)
                {
                    throw new OverlayException(
                        $"The subnet {subnet} of network {options.Id} overlaps {collision} of this host, which its endpoints could not reach then: give the network another subnet.");
                }
            }

            NetworkNamespace.Delete(options.NamespacePath); // a plain file, when an earlier process died in between
            return (NetworkNamespace.Create(options.NamespacePath), true);
        }
    }

    /// <summary>Removes it with its links. Those would go later, in the background; until then the VNI would count as in use and endpoints would keep their interfaces.</summary>
    /// <param name="path">Its pin.</param>
    /// <param name="links">A socket in it; null when nothing has been made there.</param>
    public static void Delete(string path, Rtnetlink? links)
    {
        if (links is not null)
        {
            RtnetlinkBatch batch = new RtnetlinkBatch().DeleteGroup(NetworkPlanner.EndpointGroup);
            foreach (LinkEntry tunnel in links.GetLinks().Where(static link => link.Kind == "vxlan" || link.Name == TransitLink.Name))
            {
                batch.DeleteLink(tunnel.Name, ignoreMissing: true);
            }

            links.Execute(batch);
        }

        NetworkNamespace.Delete(path);
    }
}
