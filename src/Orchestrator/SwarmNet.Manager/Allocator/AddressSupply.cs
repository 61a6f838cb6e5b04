using System.Net;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>What the allocator could still hand out, found by letting its pools do so. Of IPv4, which is what runs out. Pure.</summary>
public static class AddressSupply
{
    /// <summary>The overlay networks that have their subnets.</summary>
    public static IEnumerable<Network> Overlays(StoreView view) => view.Networks.All.Where(network => network is { DriverState.Name: "overlay", Ipam: not null });

    /// <summary>The subnets that the next <paramref name="count"/> networks get; fewer when the pools end before.</summary>
    public static IReadOnlyList<IPNetwork> NextSubnets(StoreView view, int count)
    {
        var pool = PoolOf(view.Cluster);
        foreach (var subnet in Overlays(view).SelectMany(network => network.Ipam.Configs).Select(config => IPNetwork.Parse(config.Subnet)).Where(subnet => !subnet.IsIPv6()))
        {
            pool.TryReserve(subnet);
        }

        return [.. Enumerable.Range(0, count).Select(_ => pool.TryAllocate()).OfType<IPNetwork>()];
    }

    /// <summary>The networks that have a tenth of their addresses left, or less.</summary>
    public static IEnumerable<(Network Network, int Used, int Left)> Scarce(StoreView view)
    {
        var taken = view.Tasks.All.Where(task => !task.IsDead()).SelectMany(task => task.Networks).Concat(view.Nodes.All.SelectMany(node => node.Attachments))
            .SelectMany(attachment => attachment.Addresses.Select(address => (attachment.Network.Id, Address: address)))
            .Concat(view.Services.All.SelectMany(service => service.Endpoint?.VirtualIps ?? []).Select(vip => (Id: vip.NetworkId, Address: vip.Addr)))
            .Where(use => !use.Address.Contains(':', StringComparison.Ordinal))
            .ToLookup(use => use.Id, use => use.Address);
        foreach (var network in Overlays(view))
        {
            var addresses = new NetworkAddresses(network);
            var used = taken[network.Id].Count(addresses.TryReserve);
            var enough = (used / 9) + 1;
            var left = Enumerable.Range(0, enough).Count(_ => addresses.TryAllocate(ipv6: false) is not null);
            if (left < enough)
            {
                yield return (network, used, left);
            }
        }
    }

    internal static IEnumerable<IPNetwork> DefaultPools(Cluster? cluster) => (cluster?.DefaultAddressPool ?? []).DefaultIfEmpty("10.0.0.0/8").Select(IPNetwork.Parse);

    internal static SubnetPool PoolOf(Cluster? cluster) =>
        new([.. DefaultPools(cluster).Where(static pool => !pool.IsIPv6())], cluster is { SubnetSize: > 0 } ? (int)cluster.SubnetSize : 24);
}
