using System.Net;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>The pools of a swarm, from which networks get the subnets that they do not name.</summary>
internal static class DefaultPools
{
    /// <summary>That of a swarm that was given none.</summary>
    public const string Usual = "10.0.0.0/8";

    /// <summary>Those of one family, in the order in which they are used, and the prefix length of their subnets.</summary>
    public static (IReadOnlyList<IPNetwork> Pools, int SubnetSize) Of(Cluster? cluster, bool ipv6)
    {
        List<IPNetwork> pools = [.. (cluster?.DefaultAddressPool ?? []).DefaultIfEmpty(Usual).Select(IPNetwork.Parse).Where(pool => pool.IsIPv6() == ipv6)];
        return ipv6 ? (pools.Count > 0 ? pools : [DefaultPool6.Of(cluster?.Id ?? string.Empty)], DefaultPool6.SubnetSize)
            : (pools, cluster is { SubnetSize: > 0 } ? (int)cluster.SubnetSize : 24);
    }

    /// <summary>Refuses pools that no swarm can have; Docker's texts.</summary>
    public static void Check(Cluster cluster)
    {
        List<IPNetwork> pools = [];
        foreach (var text in cluster.DefaultAddressPool)
        {
            if (!IPNetwork.TryParse(text, out var pool))
            {
                throw Refuse.Invalid($"invalid default address pool {text}: a subnet such as 10.20.0.0/16 or fd00:20::/48 is needed");
            }

            // The size is that of IPv4 subnets.
            var subnetSize = pool.IsIPv6() ? DefaultPool6.SubnetSize : cluster.SubnetSize;
            if (pool.PrefixLength > subnetSize)
            {
                throw Refuse.Invalid($"invalid CIDR: default address pool {text} is smaller than a subnet of size {subnetSize}");
            }

            if (pools.Exists(other => other.Overlaps(pool)))
            {
                throw Refuse.Invalid($"invalid default address pool {text}: it overlaps with another one");
            }

            pools.Add(pool);
        }

        if (pools.TrueForAll(static pool => pool.IsIPv6()))
        {
            throw Refuse.Invalid($"invalid default address pool {cluster.DefaultAddressPool[0]}: one for IPv4 such as 10.20.0.0/16 is needed beside it");
        }
    }
}
