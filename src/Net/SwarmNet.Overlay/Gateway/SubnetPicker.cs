using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Gateway;

/// <summary>Chooses a subnet that collides with none in use.</summary>
public static class SubnetPicker
{
    /// <summary>
    /// The first subnet of the pools that overlaps no address of a host and none of <paramref name="taken"/>; null when all do. It avoids
    /// the host's routes while there is a choice.
    /// </summary>
    /// <param name="pools">Where to look.</param>
    /// <param name="ns">The host's namespace; null = the one of this process.</param>
    /// <param name="taken">Subnets that are in use elsewhere.</param>
    public static IPv4Prefix? Pick(IReadOnlyList<SubnetPool> pools, NetworkNamespace? ns, IEnumerable<IPv4Prefix> taken)
    {
        using Rtnetlink links = Rtnetlink.Open(ns);
        return Pick(pools, links, taken);
    }

    internal static IPv4Prefix? Pick(IReadOnlyList<SubnetPool> pools, Rtnetlink links, IEnumerable<IPv4Prefix> taken)
    {
        return Pick(
            pools.SelectMany(static pool => pool.Subnets),
            [.. taken, .. OfIPv4(links.GetAddresses().Select(static entry => (entry.Address, entry.PrefixLength)))],
            [.. OfIPv4(links.GetRoutes(0).Select(static route => (route.Destination.BaseAddress, route.Destination.PrefixLength)))]);

        static IEnumerable<IPv4Prefix> OfIPv4(IEnumerable<(IPAddress Address, int Length)> prefixes) => prefixes
            .Where(static prefix => prefix.Address.AddressFamily == AddressFamily.InterNetwork)
            .Select(static prefix => new IPv4Prefix(prefix.Address, prefix.Length));
    }

    /// <summary>
    /// The first candidate that overlaps nothing in use, and no route. If all overlap a route, the widest routes are ignored first.
    /// Default routes and their halves never count.
    /// </summary>
    internal static IPv4Prefix? Pick(IEnumerable<IPv4Prefix> candidates, IPv4Prefix[] used, IPv4Prefix[] routes)
    {
        foreach (int ignored in routes.Select(static route => Math.Max((int)route.Length, 1)).Append(1).Distinct().Order())
        {
            foreach (IPv4Prefix candidate in candidates)
            {
                if (!Overlaps(used, 1, candidate) && !Overlaps(routes, ignored, candidate))
                {
                    return candidate;
                }
            }
        }

        return null;

        static bool Overlaps(IPv4Prefix[] prefixes, int ignoredLength, IPv4Prefix candidate) =>
            Array.Exists(prefixes, prefix => prefix.Length > ignoredLength && prefix.Overlaps(candidate));
    }
}
