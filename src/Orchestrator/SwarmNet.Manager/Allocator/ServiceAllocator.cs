using SwarmNet.Manager.Control;
using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>Gives services their VIPs and published ports.</summary>
internal sealed class ServiceAllocator(AllocationQueues queues, NetworkAllocator networks)
{
    private readonly PublishedPorts _ports = new();

    // Why a service could not be allocated; its tasks say so.
    private readonly Dictionary<string, string> _errors = [];

    // What each service holds: the endpoint that is stored.
    private readonly Dictionary<string, Endpoint> _services = [];

    public string? ErrorOf(string serviceId) => _errors.GetValueOrDefault(serviceId);

    public void Observe(Service? before, Service? after)
    {
        var id = (after ?? before)!.Id;
        networks.Wishes.ObserveService(id, after);
        var held = _services.GetValueOrDefault(id);
        if (after?.Endpoint is { } endpoint)
        {
            foreach (var port in endpoint.Ports)
            {
                _ports.TryReserve(port);
            }

            foreach (var vip in endpoint.VirtualIps)
            {
                networks.Find(vip.NetworkId)?.TryReserve(vip.Addr);
            }

            _services[id] = endpoint;
        }
        else
        {
            _services.Remove(id);
        }

        if (held is not null)
        {
            ReleaseDifference(held, after?.Endpoint);
        }

        if (after is null)
        {
            return;
        }

        if (IsAllocated(after))
        {
            queues.WakeWaiting(id);
        }
        else
        {
            queues.Services.Add(id);
        }
    }

    private void ReleaseDifference(Endpoint held, Endpoint? now)
    {
        var freed = held.Ports.Where(port => now is null || !now.Ports.Any(p =>
            p.PublishMode == PublishMode.Ingress && p.Protocol == port.Protocol && p.PublishedPort == port.PublishedPort)).ToList();
        _ports.Release(freed);
        foreach (var vip in held.VirtualIps)
        {
            if (now is null || !now.VirtualIps.Contains(vip))
            {
                networks.Release(vip.NetworkId, vip.Addr);
            }
        }

        if (freed.Count > 0)
        {
            queues.RetryStuck();
        }
    }

    /// <summary>Whether the stored endpoint is the one that the specification asks for.</summary>
    public bool IsAllocated(Service service) =>
        service.Endpoint is { } endpoint
        && Equals(endpoint.Spec, service.Spec.Endpoint)
        && VipNetworks(service).ToHashSet().SetEquals(endpoint.VirtualIps.Select(vip => vip.NetworkId));

    /// <summary>The networks on which the service has a virtual address: ingress first, then its overlays.</summary>
    private IEnumerable<string> VipNetworks(Service service)
    {
        if (service.Spec.Endpoint?.Mode == EndpointResolutionMode.Dnsrr)
        {
            return [];
        }

        var own = NetworkRules.Attachments(service.Spec).Select(attachment => attachment.Target).Where(id => !networks.IsNodeLocal(id));
        return (NetworkRules.HasIngressPort(service.Spec) ? own.Prepend(networks.IngressId ?? NetworkAllocator.IngressKey) : own).Distinct();
    }

    public void Plan(WriteBatch batch, StoreView view, string id)
    {
        if (view.Services.Get(id) is not { } service || IsAllocated(service))
        {
            return;
        }

        if (VipNetworks(service).FirstOrDefault(networkId => !networks.Allocated.ContainsKey(networkId)) is { } missing)
        {
            // The network is on its way, or gone.
            queues.WaitFor(missing, queues.Services, id);
            if (queues.IsStuck(queues.Networks, missing))
            {
                var spec = view.Networks.Get(missing)?.Spec;
                Fail(id, $"no free subnet for network {spec?.Annotations.Name ?? missing}{(spec is not null && AddressShortage.IsOutOfSubnets(spec) ? $": {AddressShortage.PoolRemedy(view)}" : "")}");
            }

            return;
        }

        var held = _services.GetValueOrDefault(id) ?? new Endpoint();
        var endpoint = new Endpoint { Spec = service.Spec.Endpoint?.Clone() };
        var earlier = IdentityRules.KeepsAddresses(service) ? IdentityRecords.Of(view, service)?.Vips : null;
        SpareLowAddresses(service);
        List<VirtualIP> added = [];
        foreach (var networkId in VipNetworks(service))
        {
            // One of each family that the network has, IPv4 first: of several on one network a stock engine takes the first.
            var network = networks.Allocated[networkId];
            foreach (var isIPv6 in (IEnumerable<bool>)(network.HasIPv6 ? [false, true] : [false]))
            {
                var vip = held.VirtualIps.FirstOrDefault(vip => vip.NetworkId == networkId && IsIPv6(vip.Addr) == isIPv6)?.Clone();
                if (vip is null)
                {
                    if (network.TryAllocate(isIPv6, [.. networks.Wishes.On(network.Network, earlier ?? [])]) is not { } address)
                    {
                        Abort();
                        Fail(id, networks.Exhausted(batch, view, network.Network));
                        queues.MarkStuck(queues.Services, id);
                        return;
                    }

                    added.Add(vip = new VirtualIP { NetworkId = networkId, Addr = address });
                }

                endpoint.VirtualIps.Add(vip);
            }
        }

        if (_ports.TryAllocate(service.Spec.Endpoint?.Ports ?? [], held.Ports, out var taken, out var error) is not { } ports)
        {
            Abort();
            Fail(id, error!);
            queues.MarkStuck(queues.Services, id);
            return;
        }

        endpoint.Ports.AddRange(ports);
        _errors.Remove(id);
        var planned = service.Spec;
        batch.Add(
            transaction =>
            {
                if (transaction.View.Services.Get(id) is not { } current || !current.Spec.Equals(planned))
                {
                    return false;
                }

                var allocated = current.Clone();
                allocated.Endpoint = endpoint.Clone();
                transaction.Update(allocated);
                return true;
            },
            () =>
            {
                Abort();
                _ports.Release(taken);
                queues.Services.Add(id);
            });

        void Abort()
        {
            foreach (var vip in added)
            {
                networks.Find(vip.NetworkId)?.Release(vip.Addr);
            }
        }
    }

    private void SpareLowAddresses(Service service)
    {
        foreach (var attachment in ServiceStates.ProjectOf(service.Spec.Annotations) is null ? [] : NetworkRules.Attachments(service.Spec))
        {
            networks.Find(attachment.Target)?.SpareLowAddresses();
        }
    }

    private static bool IsIPv6(string cidr) => cidr.Contains(':', StringComparison.Ordinal);

    /// <summary>The service's tasks say why they wait.</summary>
    private void Fail(string serviceId, string reason)
    {
        if (_errors.GetValueOrDefault(serviceId) != reason)
        {
            _errors[serviceId] = reason;
            queues.WakeWaiting(serviceId);
        }
    }
}
