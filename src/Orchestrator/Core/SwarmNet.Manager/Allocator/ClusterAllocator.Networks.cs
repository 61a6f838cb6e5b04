using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Upgrades;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

internal sealed partial class ClusterAllocator
{
    // Allocated overlay networks by id.
    private readonly Dictionary<string, NetworkAddresses> _networks = new(StringComparer.Ordinal);

    // Networks whose addresses the nodes choose: bridge, host, macvlan, ipvlan.
    private readonly HashSet<string> _nodeLocal = new(StringComparer.Ordinal);

    // By network id, what Exhausted has answered for the batch that is being planned.
    private readonly Dictionary<string, string> _shortages = new(StringComparer.Ordinal);
    private string? _ingressId;

    private static bool IsAllocated(Network network) => network.DriverState is not null;

    private void ObserveNetwork(Network? before, Network? after)
    {
        if (after is null)
        {
            ForgetNetwork(before!);
            return;
        }

        if (NetworkRules.IsNodeLocal(after))
        {
            _nodeLocal.Add(after.Id);
            WakeWaiting(after.Id);
            return;
        }

        if (!IsAllocated(after))
        {
            _pendingNetworks.Add(after.Id);
            return;
        }

        if (_networks.TryGetValue(after.Id, out var known))
        {
            if (known.Follow(after))
            {
                // Each node learns the new subnet from its own attachment.
                _segments.Reserve(after.Ipam, after.DriverState);
                _pendingNodes.UnionWith(_nodes.Keys);
                RetryStuck();
            }

            return;
        }

        _segments.Reserve(after.Ipam, after.DriverState);
        _networks[after.Id] = new NetworkAddresses(after);
        if (IsIngress(after))
        {
            // Every node takes part in the routing mesh.
            _ingressId = after.Id;
            _pendingNodes.UnionWith(_nodes.Keys);
            WakeWaiting(IngressKey);
        }

        WakeWaiting(after.Id);
    }

    private void ForgetNetwork(Network network)
    {
        _nodeLocal.Remove(network.Id);
        if (_networks.Remove(network.Id))
        {
            _segments.Release(network.Ipam, network.DriverState);
            _pendingNodes.UnionWith(_nodes.Where(node => node.Value.Addresses.ContainsKey(network.Id)).Select(node => node.Key));
            RetryStuck();
        }

        if (_ingressId == network.Id)
        {
            _ingressId = null;
        }
    }

    /// <summary>
    /// Why a network has no address to give, for an object that is then stuck. A full ingress network is extended instead where that is
    /// possible, and the reason is empty.
    /// </summary>
    private string Exhausted(WriteBatch batch, StoreView view, Network network)
    {
        if (!_shortages.TryGetValue(network.Id, out var remedy))
        {
            _shortages[network.Id] = remedy = !IsIngress(network) ? AddressSupply.FullCure(network)
                : TryGrow(batch, view, network) ? ""
                : IngressGrowth.Obstacle(view, network, _segments) ?? "no VXLAN id is left to extend it with";
        }

        return remedy.Length == 0 ? "" : $"no free address in network {network.Spec.Annotations.Name}: {remedy}";
    }

    private bool TryGrow(WriteBatch batch, StoreView view, Network ingress)
    {
        if (IngressGrowth.TryGrow(view, ingress, _segments) is not { } grown)
        {
            return false;
        }

        batch.Add(
            transaction =>
            {
                // An older node may have joined since the plan was made.
                if (!ingress.Equals(transaction.View.Networks.Get(ingress.Id))
                    || FeatureGate.Obstacle(transaction.View, ClusterFeature.LargerIngress) is not null)
                {
                    return false;
                }

                transaction.Update(grown.Clone());
                return true;
            },
            () =>
            {
                _segments.Release(grown.Ipam, grown.DriverState);
                _segments.Reserve(ingress.Ipam, ingress.DriverState);
                RetryStuck();
            });
        return true;
    }

    private void PlanNetwork(WriteBatch batch, StoreView view, string id)
    {
        if (view.Networks.Get(id) is not { } network || IsAllocated(network) || NetworkRules.IsNodeLocal(network))
        {
            return;
        }

        if (_segments.TryAllocate(view, network.Spec) is not var (ipam, driver))
        {
            Stuck(_pendingNetworks, id);
            return;
        }

        batch.Add(
            transaction =>
            {
                if (transaction.View.Networks.Get(id) is not { } current || IsAllocated(current))
                {
                    return false;
                }

                var allocated = current.Clone();
                allocated.DriverState = driver;
                allocated.Ipam = ipam;
                transaction.Update(allocated);
                return true;
            },
            () =>
            {
                _segments.Release(ipam, driver);
                _pendingNetworks.Add(id);
            });
    }
}
