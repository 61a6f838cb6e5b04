using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay;

/// <summary>Finds what a new network's addresses would collide with on the host. Pure.</summary>
public static class HostRoutes
{
    // Loopback, link-local and multicast: every host has them, and no network can.
    private static readonly IPNetwork[] _special = [.. new[] { "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::1/128", "fe80::/10", "ff00::/8" }.Select(IPNetwork.Parse)];

    /// <summary>
    /// Prefixes that cover all that a host's addresses and its main table lead to, in order, none within another. Left out are the default route, its two halves (by which
    /// a VPN replaces it), loopback, link-local and multicast.
    /// </summary>
    /// <param name="routes">The host's.</param>
    /// <param name="addresses">The host's.</param>
    /// <param name="maxCount">At least 4. While there are more, the longest are shortened.</param>
    public static IReadOnlyList<IPNetwork> Summarize(IEnumerable<RouteEntry> routes, IEnumerable<AddressEntry> addresses, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxCount, 4);
        List<IPNetwork> prefixes = Outermost(routes.Where(static route => route.Table == RouteEntry.MainTable).Select(static route => route.Destination)
            .Concat(addresses.Select(static address => PrefixOf(address.Address, address.PrefixLength)))
            .Where(static prefix => prefix.PrefixLength > 1 && !Array.Exists(_special, special => Covers(special, prefix))));
        while (prefixes.Count > maxCount)
        {
            // Of the family that has more, so that a large table of one does not blur the other.
            AddressFamily family = prefixes.CountBy(static prefix => prefix.BaseAddress.AddressFamily).MaxBy(static count => count.Value).Key;
            int longest = prefixes.Where(prefix => prefix.BaseAddress.AddressFamily == family).Max(static prefix => prefix.PrefixLength);
            prefixes = Outermost(prefixes.Select(prefix => prefix.BaseAddress.AddressFamily == family && prefix.PrefixLength == longest ? PrefixOf(prefix.BaseAddress, longest - 1) : prefix));
        }

        return prefixes;
    }

    /// <summary>
    /// The subnet of a link of the host that overlaps this one, in words; null if there is none. A route is no conflict, because a VPN may
    /// route all private ranges. Nor are the <see cref="Gateway.HostBridges"/>, which no other network may reach anyway.
    /// </summary>
    public static string? FindCollision(IPNetwork subnet, IReadOnlyList<AddressEntry> addresses, IReadOnlyList<LinkEntry> links) =>
    (
        from address in addresses
        where Overlap(address.Address, address.PrefixLength, subnet)
        join link in links on address.Link equals link.Index
        where !Gateway.HostBridges.IsBridge(link)
        select $"the address {address.Address}/{address.PrefixLength} of {link.Name}"
    ).FirstOrDefault();

    /// <summary>Whether all of <paramref name="inner"/> is in <paramref name="outer"/>.</summary>
    internal static bool Covers(IPNetwork outer, IPNetwork inner) => outer.PrefixLength <= inner.PrefixLength && Overlap(inner.BaseAddress, inner.PrefixLength, outer);

    /// <summary>In order, without those that lie within another.</summary>
    internal static List<IPNetwork> Outermost(IEnumerable<IPNetwork> prefixes)
    {
        List<IPNetwork> kept = [];
        foreach (IPNetwork prefix in prefixes.OrderBy(static prefix => prefix.BaseAddress.AddressFamily).ThenBy(NumberOf).ThenBy(static prefix => prefix.PrefixLength))
        {
            if (kept.Count == 0 || !Covers(kept[^1], prefix))
            {
                kept.Add(prefix);
            }
        }

        return kept;

        static UInt128 NumberOf(IPNetwork prefix)
        {
            Span<byte> bytes = stackalloc byte[16];
            prefix.BaseAddress.TryWriteBytes(bytes, out _);
            return BinaryPrimitives.ReadUInt128BigEndian(bytes);
        }
    }

    // Without the address's scope; the constructor clears the host's bits.
    private static IPNetwork PrefixOf(IPAddress address, int length) => new(new IPAddress(address.GetAddressBytes()), length);

    private static bool Overlap(IPAddress address, int prefixLength, IPNetwork subnet)
    {
        Span<byte> a = stackalloc byte[16];
        Span<byte> b = stackalloc byte[16];
        if (address.AddressFamily != subnet.BaseAddress.AddressFamily || !address.TryWriteBytes(a, out int length) || !subnet.BaseAddress.TryWriteBytes(b, out _))
        {
            return false;
        }

        int common = Math.Min(prefixLength, subnet.PrefixLength);
        int whole = common / 8;
        int mask = 0xff00 >> (common % 8);
        return a[..whole].SequenceEqual(b[..whole]) && (whole == length || ((a[whole] ^ b[whole]) & mask & 0xff) == 0);
    }
}
