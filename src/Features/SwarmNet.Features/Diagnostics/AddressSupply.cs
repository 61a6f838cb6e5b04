using System.Net;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Allocator;

namespace SwarmNet.Features.Diagnostics;

/// <summary>What the allocator could still hand out, found by letting its pools do so. Of IPv4, which is what runs out. Pure.</summary>
public static class AddressSupply
{
    /// <summary>
    /// What helps when a network runs out of addresses, with commands that can be pasted. Null for an ingress network that will be
    /// extended when it is full.
    /// </summary>
    public static string? Remedy(StoreView view, Network network)
    {
        var segments = SegmentsOf(view);
        if (NetworkRules.IsIngress(network))
        {
            return IngressGrowth.Obstacle(view, network, segments);
        }

        var name = network.Spec.Annotations.Name;
        var prefixLength = network.Ipam.Configs.Min(config => IPNetwork.Parse(config.Subnet).PrefixLength);
        var subnet = segments.FindLarge(view, Math.Clamp(prefixLength - 4, 16, 24)) is { } free && free.PrefixLength < prefixLength
            ? $"{free}" : "LARGER_SUBNET";
        var larger = Enumerable.Range(2, int.MaxValue - 2).Select(n => $"{name}-{n}").First(next => view.Networks.FindByName(next) is null);
        (bool IsSet, string Flag)[] flags =
        [
            (network.Spec.Attachable, " --attachable"), (network.Spec.Internal, " --internal"), (network.Spec.Ipv6Enabled, " --ipv6"),
            (network.DriverState.Options.ContainsKey("encrypted"), " --opt encrypted"),
        ];
        var options = string.Concat(flags.Where(flag => flag.IsSet).Select(flag => flag.Flag));
        return $"{AddressShortage.FreeAddresses}, or move all of its services to a larger network: "
            + $"`swarm network create -d overlay{options} --subnet {subnet} {larger}`, then for each "
            + $"`swarm service update --network-rm {name} --network-add {larger} SERVICE`";
    }

    /// <summary>The overlay networks that have their subnets.</summary>
    public static IEnumerable<Network> Overlays(StoreView view) => view.Networks.All.Where(network => network is { DriverState.Name: "overlay", Ipam: not null });

    /// <summary>The subnets that the next <paramref name="count"/> networks get; fewer when the pools end before.</summary>
    public static IReadOnlyList<IPNetwork> NextSubnets(StoreView view, int count) => [.. SegmentsOf(view).Choose(view, ipv6: false).Take(count)];

    /// <summary>What whoever creates this network should know of its subnets; empty for nothing.</summary>
    public static string Warning(StoreView view, NetworkSpec spec)
    {
        var network = new Network { Spec = spec };
        if (NetworkRules.IsNodeLocal(network))
        {
            return "";
        }

        if (SegmentsOf(view).TryAllocate(view, spec) is not var (ipam, _))
        {
            return AddressShortage.IsOutOfSubnets(spec) ? $"the network waits for a subnet, the address pool is used up: {AddressShortage.PoolRemedy(view)}" : "";
        }

        network.Ipam = ipam;
        return string.Join("; ", ExplainingFeature.Collect(view, feature => feature.Explain(view, network)).Select(reason => $"{reason.Text}: {reason.Remedy}"));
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

    private static NetworkSegments SegmentsOf(StoreView view)
    {
        var segments = new NetworkSegments();
        foreach (var network in Overlays(view))
        {
            segments.Reserve(network.Ipam, network.DriverState);
        }

        return segments;
    }
}
