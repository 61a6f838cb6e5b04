using System.Net;
using SwarmNet.Engine.Networks;
using SwarmNet.Netlink.Route;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network.Policy;

/// <summary>What egress rules depend on that only their node knows.</summary>
/// <param name="PublicSubnets">The subnets of the host's public addresses.</param>
/// <param name="NameServers">Those that a task without a network may have in its <c>resolv.conf</c>.</param>
internal sealed record HostFacts(IReadOnlyList<IPNetwork> PublicSubnets, IReadOnlyList<IPAddress> NameServers)
{
    private const int MaxNameServers = 16;

    public static HostFacts None { get; } = new([], []);

    /// <summary>The facts now; this same object if they have not changed.</summary>
    public HostFacts Refresh(string resolvConfPath, ContainerSpec.Types.DNSConfig? ofDaemon)
    {
        using var links = Rtnetlink.Open(null);
        List<IPNetwork> subnets =
        [
            .. links.GetAddresses().Select(own => new IPNetwork(new IPAddress(own.Address.GetAddressBytes()), own.PrefixLength))
                .Where(PolicyText.IsPublic).Distinct(),
        ];

        // A running task keeps the servers that the host had when it started.
        List<IPAddress> servers =
            [.. ContainerResolver.ReadHost(resolvConfPath).With(ofDaemon).Nameservers.Union(NameServers).Take(MaxNameServers)];
        return subnets.SequenceEqual(PublicSubnets) && servers.SequenceEqual(NameServers) ? this : new(subnets, servers);
    }
}
