using System.Net;
using SwarmNet.Manager.Allocator;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Why a network has no subnet or no address left, and who keeps it from being removed.</summary>
internal sealed class NetworkReasons(StoreView view)
{
    private ILookup<string, Holder>? _holders;

    public string Summary(Network network) => NetworkRules.IsNodeLocal(network) ? $"{NetworkRules.DriverName(network.Spec)}: each node gives out its own addresses"
        : Free(network) is { } free ? $"{Subnets(network)}, free addresses: {free}" : "no subnet";

    public IEnumerable<Reason> Of(Network network)
    {
        var name = network.Spec.Annotations.Name;
        if (!NetworkRules.IsNodeLocal(network) && network.DriverState is null)
        {
            yield return Unallocated(network, name);
        }
        else if (Free(network) <= 0 && AddressSupply.Remedy(view, network) is { } remedy)
        {
            yield return new(name, $"every address of {Subnets(network)} is taken", remedy)
            {
                Lines = [.. Holders(network).CountBy(holder => holder.Name).OrderByDescending(holder => holder.Value).Take(8).Select(holder => $"{holder.Key}: {holder.Value}")],
            };
        }

        foreach (var reason in ExplainingFeature.Collect(view, feature => feature.Explain(view, network)))
        {
            yield return reason;
        }

        var isIngress = NetworkRules.IsIngress(network);
        var users = view.Services.All
            .Where(service => isIngress ? NetworkRules.HasIngressPort(service.Spec) : NetworkRules.Attachments(service.Spec).Any(attachment => attachment.Target == network.Id))
            .Select(service => $"service {service.Spec.Annotations.Name}").Concat(Holders(network).Where(holder => holder.IsUser).Select(holder => holder.Name)).ToList();
        if (users.Count > 0)
        {
            yield return new(name, $"cannot be removed while in use by {Wording.List(users, 10)}") { IsNote = true };
        }
    }

    private Reason Unallocated(Network network, string name)
    {
        var wanted = Prefixes(network.Spec.Ipam);
        if (view.Networks.All.FirstOrDefault(other => Prefixes(other.Ipam).Exists(taken => wanted.Exists(own => own.Contains(taken.BaseAddress) || taken.Contains(own.BaseAddress)))) is { } rival)
        {
            return new(name, $"its subnet overlaps {Subnets(rival)} of the network {rival.Spec.Annotations.Name}", "create it again with another --subnet");
        }

        if (network.Spec.DriverConfig?.Options.GetValueOrDefault(NetworkSegments.VxlanIdList) is { } ids)
        {
            return new(name, $"did not get the VXLAN IDs {ids}, which another network may be using",
                $"create it again without {NetworkSegments.VxlanIdList}");
        }

        var pools = string.Join(", ", (view.Cluster?.DefaultAddressPool ?? []).DefaultIfEmpty(DefaultPools.Usual));
        return wanted.Exists(subnet => !subnet.IsIPv6()) ? new(name, "the leader has not allocated it yet", "ask again")
            : new(name, $"got no subnet: the address pool {pools} is used up", AddressShortage.PoolRemedy(view));
    }

    private static List<IPNetwork> Prefixes(IPAMOptions? ipam) => [.. (ipam?.Configs ?? []).Where(config => config.Subnet.Length > 0).Select(config => IPNetwork.Parse(config.Subnet))];

    private static string Subnets(Network network) => string.Join(", ", network.Ipam.Configs.Select(config => config.Range.Length > 0 ? config.Range : config.Subnet));

    private long? Free(Network network) => NetworkRules.IsNodeLocal(network) || network.DriverState is null ? null
        : new NetworkAddresses(network).CountFree(Holders(network).SelectMany(holder => holder.Addresses));

    private IEnumerable<Holder> Holders(Network network) => (_holders ??= AllHolders().ToLookup(holder => holder.NetworkId))[network.Id];

    private IEnumerable<Holder> AllHolders() =>
    [
        .. view.Tasks.All.Where(task => !task.IsDead()).SelectMany(task => task.Networks.Select(end => new Holder(end.Network.Id, NameOf(task), end.Addresses, task.IsRunnable()))),
        .. view.Services.All.SelectMany(service => (service.Endpoint?.VirtualIps ?? []).GroupBy(vip => vip.NetworkId, vip => vip.Addr)).Select(vips => new Holder(vips.Key, "VIPs", vips)),
        .. view.Nodes.All.SelectMany(node => node.Attachments).Select(end => new Holder(end.Network.Id, "nodes", end.Addresses)),
    ];

    private string NameOf(SwarmTask task) => task.Spec.Attachment is { ContainerId: var id } ? $"container {id[..Math.Min(12, id.Length)]} on {Wording.NodeName(view, task.NodeId)}"
        : !task.IsRunnable() && view.Nodes.Get(task.NodeId)?.Status?.State == NodeState.Down ? $"tasks left on {Wording.NodeName(view, task.NodeId)}, which is down"
        : $"service {Wording.ServiceOf(task)}";

    private sealed record Holder(string NetworkId, string Name, IEnumerable<string> Addresses, bool IsUser = false);
}
