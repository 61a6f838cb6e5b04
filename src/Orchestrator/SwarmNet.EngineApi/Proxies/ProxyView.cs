using SwarmNet.EngineApi.Swarm;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Proxies;

/// <summary>
/// All that a proxy learns of the swarm: the names, Traefik labels and addresses of the services that opt in. Each object is built anew
/// from those fields, so a field that is added to the store stays hidden. Pure.
/// </summary>
internal sealed class ProxyView(StoreView view)
{
    // Only an admin can give a service a bind mount, or let a grant join its networks.
    private readonly HashSet<string> _networkIds = [.. view.Services.All.Where(IsProxy).SelectMany(proxy => NetworksOf(view, proxy))];

    public IEnumerable<(string Id, string Name)> Networks =>
        _networkIds.Select(id => view.Networks.Get(id)).OfType<Network>().Select(network => (network.Id, network.Spec.Annotations.Name));

    public IEnumerable<Service> Services => ListSites().Select(service => new Service
    {
        Id = service.Id,
        Spec = new()
        {
            Annotations = new() { Name = service.Spec.Annotations.Name, Labels = { SiteLabels.Of(service.Spec) } },
            Endpoint = new() { Mode = service.Spec.Endpoint?.Mode ?? default },
        },
        Endpoint = new() { VirtualIps = { VipsOf(NetworkOwners.OrSelf(view, service)) } },
    });

    /// <summary>The running tasks of a site. They name no node, so Traefik asks for none.</summary>
    public IEnumerable<SwarmTask> TasksOf(string serviceId)
    {
        if (view.Services.Get(serviceId) is not { } service || !IsSite(service))
        {
            return [];
        }

        return RunningTasksOf(service)
            .Select(task => new SwarmTask
            {
                Id = task.Id,
                Slot = task.Slot,
                Status = new() { State = TaskState.Running },
                Networks =
                {
                    task.Networks.Where(one => _networkIds.Contains(one.Network.Id))
                        .Select(one => new NetworkAttachment { Network = new() { Id = one.Network.Id }, Addresses = { one.Addresses } }),
                },
            });
    }

    private static bool IsProxy(Service service) => (service.Spec.Task?.Container?.Mounts ?? [])
        .Any(mount => mount.Type == Mount.Types.MountType.Bind && Path.GetFileName(mount.Source) == ProxySocket.FileName);

    private static IEnumerable<string> NetworksOf(StoreView store, Service service) =>
        (NetworkOwners.OrSelf(store, service).Spec.Task?.Networks ?? []).Select(one => one.Target);

    /// <summary>A VIP without tasks refuses its share of the requests. So it is left out while other sites can take that share.</summary>
    private IEnumerable<Service> ListSites()
    {
        var sites = view.Services.All.Where(IsSite).ToLookup(site => RunningTasksOf(site).Any());
        var served = sites[true].SelectMany(site => SiteLabels.BalancersOf(site.Spec)).ToHashSet();
        return sites[true].Concat(sites[false].Where(site => !served.Overlaps(SiteLabels.BalancersOf(site.Spec))));
    }

    private IEnumerable<SwarmTask> RunningTasksOf(Service service) => view.TasksOfService(NetworkOwners.OrSelf(view, service).Id)
        .Where(task => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running });

    private IEnumerable<VirtualIP> VipsOf(Service service) =>
        (service.Endpoint?.VirtualIps ?? []).Where(vip => _networkIds.Contains(vip.NetworkId));

    /// <summary>A one-off command is a job with its service's container labels, and must get none of its requests.</summary>
    private bool IsSite(Service service) => service.Spec is { ReplicatedJob: null, GlobalJob: null }
        && KnownLabels.Stopped.TextIn(service.Spec.Annotations.Labels) != "true" && service.Spec.Replicated?.Replicas != 0
        && _networkIds.Overlaps(NetworksOf(view, service)) && SiteLabels.OptsIn(service.Spec);
}
