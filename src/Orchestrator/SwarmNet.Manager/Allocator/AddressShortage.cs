using System.Net;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>What a waiting task says when addresses or subnets have run out.</summary>
internal static class AddressShortage
{
    public const string FreeAddresses = "scale down, remove nodes that are down for good";

    /// <summary>What helps when a network other than ingress is full.</summary>
    public static string FullRemedy(Network network) =>
        $"{FreeAddresses}, or move the services to a larger network (`swarm why {network.Spec.Annotations.Name}` has the commands)";

    /// <summary>What helps when the default pools are used up.</summary>
    public static string PoolRemedy(StoreView view) => string.Join(
        ", ",
        view.Features.Select(feature => feature.LimitSubnets(view)?.Remedy).OfType<string>()
            .Append("remove unused networks (`swarm network prune`), or create the network with a --subnet outside the pool"));

    /// <summary>Whether the pools are why a network has got nothing: it names neither a subnet of IPv4 nor VNIs.</summary>
    public static bool IsOutOfSubnets(NetworkSpec spec) => spec.DriverConfig?.Options.ContainsKey(NetworkSegments.VxlanIdList) != true
        && (spec.Ipam?.Configs ?? []).All(config => config.Subnet.Length == 0 || IPNetwork.Parse(config.Subnet).IsIPv6());
}
