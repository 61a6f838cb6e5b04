using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

internal sealed partial class ClusterAllocator
{
    // Allocated overlay networks by id.
    private readonly Dictionary<string, NetworkAddresses> _networks = new(StringComparer.Ordinal);

    // Networks whose addresses the nodes choose: bridge, host, macvlan, ipvlan.
    private readonly HashSet<string> _nodeLocal = new(StringComparer.Ordinal);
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
            known.Network = after;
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
