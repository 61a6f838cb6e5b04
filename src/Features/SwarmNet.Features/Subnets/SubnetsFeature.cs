using System.Net;
using SwarmNet.Features.Diagnostics;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Allocator;

namespace SwarmNet.Features.Subnets;

/// <summary>Subnets that keep clear of the nodes' routes and of reserved ranges, from pools that can grow.</summary>
/// <remarks>What a node says of its routes only ever changes which free subnet is taken, and adds a sentence: it is a worker's word.</remarks>
internal sealed class SubnetsFeature : ExplainingFeature
{
    /// <summary>Pools to be added. The label is not stored: they are the swarm's <see cref="Cluster.DefaultAddressPool"/> then.</summary>
    public const string PoolAddLabel = "swarmnet.default-addr-pool-add";

    /// <summary>Ranges in which no new network has a subnet.</summary>
    public const string ReservedLabel = "swarmnet.reserved-subnets";

    /// <summary>Most pools, and most reserved ranges.</summary>
    public const int MaxPrefixes = 256;

    private const string Recreate = "create the network again with a --subnet that no host has";

    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("default-addr-pool-add", "reserved-subnets");

    public override void Prepare(Cluster cluster)
    {
        _ = Prefixes(cluster.Spec, ReservedLabel);

        // Adding a pool twice is adding it once.
        var added = Prefixes(cluster.Spec, PoolAddLabel).Except(cluster.DefaultAddressPool.Select(IPNetwork.Parse)).ToList();
        cluster.Spec.Annotations?.Labels.Remove(PoolAddLabel);
        if (added.Count == 0)
        {
            return;
        }

        cluster.DefaultAddressPool.Add(added.Select(pool => pool.ToString()));
        if (cluster.DefaultAddressPool.Count > MaxPrefixes)
        {
            throw Refuse.Invalid($"a swarm can have {MaxPrefixes} default address pools, not {cluster.DefaultAddressPool.Count}: add fewer and larger ones");
        }

        DefaultPools.Check(cluster);
    }

    public override void Check(StoreView view, NetworkSpec spec)
    {
        if (Collision(SubnetsOf(spec.Ipam), Reserved(view)) is var (subnet, range))
        {
            throw Refuse.Invalid($"subnet {subnet} overlaps {range}, which is reserved: choose another, or change `swarm update --reserved-subnets`");
        }
    }

    public override SubnetLimits LimitSubnets(StoreView view) =>
        new(Reserved(view), [.. view.Nodes.All.SelectMany(node => NodeRoutes.Of(node.Description)).Distinct()], "add a pool (`swarm update --default-addr-pool-add CIDR`)");

    public override IEnumerable<Reason> Explain(StoreView view, Network network)
    {
        var (name, subnets) = (network.Spec.Annotations.Name, SubnetsOf(network.Ipam));
        var hit = view.Nodes.All.Select(node => (Node: node, Collision: Collision(subnets, NodeRoutes.Of(node.Description)))).Where(found => found.Collision is not null).ToList();
        if (hit is [{ Collision: var (subnet, _) }, ..])
        {
            var routes = hit.Where(found => found.Collision!.Value.Subnet == subnet).Select(found => $"{found.Collision!.Value.Other} of {Wording.Name(found.Node)}");
            var remedy = SubnetsOf(network.Spec.Ipam).Contains(subnet) ? Recreate : $"{Recreate}, or without one; where the pools have none left that is clear, first `swarm update --default-addr-pool-add CIDR`";
            yield return new(name,
                $"its subnet {subnet} overlaps the route {Wording.List(routes)}, and tasks on it cannot reach what is there", remedy)
            { IsNote = true };
        }

        if (Collision(subnets, Reserved(view)) is var (older, range))
        {
            yield return new(name, $"its subnet {older} overlaps {range}, which was reserved later", "create the network again") { IsNote = true };
        }
    }

    public override IEnumerable<Reason> Explain(StoreView view, Node node, DateTimeOffset now)
    {
        var routes = NodeRoutes.Of(node.Description).ToList();
        List<string> networks =
        [
            .. AddressSupply.Overlays(view).Select(network => Collision(SubnetsOf(network.Ipam), routes) is var (subnet, route)
                ? $"{route} overlaps {subnet} of network {network.Spec.Annotations.Name}" : null).OfType<string>(),
        ];
        return networks.Count == 0 ? [] : [new(Wording.Name(node), $"its route {Wording.List(networks)}", $"{Recreate}, or remove the route") { IsNote = true }];
    }

    private static List<IPNetwork> Reserved(StoreView view)
    {
        try
        {
            return Prefixes(view.Cluster?.Spec, ReservedLabel);
        }
        catch (FormatException)
        {
            // Stored by a version to which it meant nothing.
            return [];
        }
    }

    private static List<IPNetwork> SubnetsOf(IPAMOptions? ipam) => [.. (ipam?.Configs ?? []).Where(config => config.Subnet.Length > 0).Select(config => IPNetwork.Parse(config.Subnet))];

    private static (IPNetwork Subnet, IPNetwork Other)? Collision(List<IPNetwork> subnets, IEnumerable<IPNetwork> others) =>
        others.SelectMany(other => subnets.Where(subnet => subnet.Overlaps(other)).Select(subnet => ((IPNetwork, IPNetwork)?)(subnet, other))).FirstOrDefault();

    private static List<IPNetwork> Prefixes(ClusterSpec? spec, string label)
    {
        var items = spec?.Annotations?.Labels.GetValueOrDefault(label)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        return items.Length > MaxPrefixes
            ? throw LabelValue.Wrong(label, $"{items.Length} subnets", $"a list of at most {MaxPrefixes}")
            : [.. items.Select(item => LabelValue.Prefix(item) ?? throw LabelValue.Wrong(label, item, "a list of subnets such as 10.20.0.0/16,fd00:20::/48"))];
    }
}
