using System.Net;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Networks;

/// <summary>An endpoint of the network that lives on another host.</summary>
/// <param name="EndpointIp">The endpoint's IPv4 or IPv6 address in the overlay; one with both is two peers.</param>
/// <param name="Mac">Its MAC address.</param>
/// <param name="Vtep">Address of the tunnel end of its host, in the underlay; of the same family as this host's.</param>
public sealed record OverlayPeer(IPAddress EndpointIp, MacAddress Mac, IPAddress Vtep)
{
    /// <summary>A peer whose MAC address is derived from its IPv4 address, as an overlay network does for its own endpoints.</summary>
    public OverlayPeer(IPAddress endpointIp, IPAddress vtep)
        : this(endpointIp, endpointIp.ToMac(), vtep)
    {
    }

    /// <summary>
    /// Orders peers that claim one address, as while an endpoint moves: the largest counts, whatever the order in which they became known. Of equal ones
    /// the lower tunnel end counts, so that all hosts choose the same.
    /// </summary>
    public ulong Generation { get; init; }

    /// <summary>
    /// The peers for all addresses of a prefix that belongs to one host, with derived MAC addresses. Hosts then announce their prefixes
    /// once, instead of each endpoint. Every address takes three kernel entries, whether it is in use or not.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The prefix has more than 4,096 addresses.</exception>
    public static IReadOnlyList<OverlayPeer> InPrefix(IPv4Prefix prefix, IPAddress vtep) => prefix.Length >= 20
        ? [.. Enumerable.Range(0, 1 << (32 - prefix.Length)).Select(i =>
            new OverlayPeer((prefix.NetworkValue + (uint)i).ToIPAddress(), vtep))]
        : throw new ArgumentOutOfRangeException(nameof(prefix), prefix, "A host's prefix must be /20 or longer.");

    /// <summary>Of peers that claim the same, the first one counts. Only equal peers compare as equal.</summary>
    internal static IComparer<OverlayPeer> Precedence { get; } = Comparer<OverlayPeer>.Create(static (a, b) =>
        b.Generation.CompareTo(a.Generation) is not 0 and int byAge ? byAge
        : Compare(a.Vtep, b.Vtep) is not 0 and int byHost ? byHost
        : a.Mac != b.Mac ? string.CompareOrdinal(a.Mac.ToString(), b.Mac.ToString())
        : Compare(a.EndpointIp, b.EndpointIp));

    private static int Compare(IPAddress first, IPAddress second)
    {
        Span<byte> a = stackalloc byte[16], b = stackalloc byte[16];
        first.TryWriteBytes(a, out int lengthA);
        second.TryWriteBytes(b, out int lengthB);
        int order = lengthA != lengthB ? lengthA - lengthB : a[..lengthA].SequenceCompareTo(b[..lengthB]);
        return order == 0 && lengthA == a.Length ? first.ScopeId.CompareTo(second.ScopeId) : order;
    }
}
