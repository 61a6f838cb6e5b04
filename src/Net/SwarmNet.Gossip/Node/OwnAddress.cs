using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace SwarmNet.Gossip.Node;

/// <summary>The address that a node advertises when it is bound to all addresses and names none.</summary>
internal static class OwnAddress
{
    /// <exception cref="ArgumentException">The host has no such address, or several.</exception>
    public static GossipOptions FillIn(GossipOptions options) =>
        options is { AdvertiseAddress: null, Transport: null } && IsWildcard(options.BindAddress)
            ? options with { AdvertiseAddress = Choose(options.BindAddress, OfHost()) }
            : options;

    /// <summary>It never guesses, because a pool declares a member dead that advertises an address of the wrong network.</summary>
    public static IPAddress Choose(IPAddress wildcard, IEnumerable<(string Interface, IPAddress Address)> addresses)
    {
        var candidates = addresses
            .Where(one => IsListenedOn(wildcard, one.Address) && IsReachable(one.Address))
            .DistinctBy(one => one.Address)
            .ToList();
        return candidates switch
        {
            [var only] => only.Address,
            [] => throw new ArgumentException(
                $"Others cannot reach {wildcard}, and this host has no address of that family beyond loopback and link-local ones; "
                + "bind to :: for IPv6, or set AdvertiseAddress."),
            _ => throw new ArgumentException(
                $"Others cannot reach {wildcard}, and this host has several addresses: "
                + $"{string.Join(", ", candidates.Select(one => $"{one.Address} on {one.Interface}"))}; set AdvertiseAddress to one."),
        };
    }

    private static bool IsWildcard(IPAddress? address) => IPAddress.Any.Equals(address) || IPAddress.IPv6Any.Equals(address);

    // The wildcard of IPv6 takes both families.
    private static bool IsListenedOn(IPAddress wildcard, IPAddress address) =>
        wildcard.AddressFamily == AddressFamily.InterNetworkV6 || address.AddressFamily == AddressFamily.InterNetwork;

    private static bool IsReachable(IPAddress address) =>
        !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal && address.GetAddressBytes() is not [169, 254, _, _];

    // A virtual IP on the loopback interface belongs to several hosts.
    private static IEnumerable<(string Interface, IPAddress Address)> OfHost() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(link => link.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
        .Where(link => link.NetworkInterfaceType != NetworkInterfaceType.Loopback)
        .SelectMany(link => link.GetIPProperties().UnicastAddresses.Select(unicast => (link.Name, unicast.Address)));
}
