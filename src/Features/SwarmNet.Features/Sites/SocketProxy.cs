using SwarmNet.EngineApi.Swarm;
using SwarmNet.Grammar;

namespace SwarmNet.Features.Sites;

/// <summary>Another project's Traefik that reads Docker's socket, and so finds a site only on one node. Pure.</summary>
/// <param name="Traefik">The proxy.</param>
/// <param name="Reader">The service that mounts the socket: the proxy itself, or a socket proxy on one of its networks.</param>
internal sealed record SocketProxy(Service Traefik, Service Reader)
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    /// <summary>Whether a service of a project has its containers labelled for Traefik.</summary>
    public static bool IsSite(Annotations? service, TaskSpec? task) => ServiceStates.ProjectOf(service) is not null
        && task?.Container?.Labels is { } labels && labels.Keys.Any(name => name.StartsWith("traefik.", AnyCase))
        && BooleanText.Parse(labels.GetValueOrDefault("traefik.enable", "")) != false;

    public static bool MountsSocket(TaskSpec? task) => Mounts(task, "docker.sock");

    /// <summary>The proxies on a site's networks. None if one there finds it anywhere, or is its project's own.</summary>
    public static List<SocketProxy> Of(StoreView view, Service site)
    {
        if (site is not { Spec.Replicated: not null, JobStatus: null } || !IsSite(site.Spec.Annotations, site.Spec.Task))
        {
            return [];
        }

        return On(view, [.. NetworksOf(view, site)], StackOf(site));
    }

    /// <summary>The same for a site of a stack that does not exist yet, by the IDs of its networks.</summary>
    public static List<SocketProxy> On(StoreView view, HashSet<string> networks, string? stack)
    {
        var neighbours = view.Services.All.Where(other => other.JobStatus is null && !other.IsStopped())
            .Where(other => networks.Overlaps(NetworksOf(view, other))).ToList();
        var proxies = (
            from traefik in neighbours
            where IsTraefik(traefik.Spec)
            let reader = MountsSocket(traefik.Spec.Task) ? traefik : SocketProxyOf(view, traefik)
            where reader is not null
            select new SocketProxy(traefik, reader)).ToList();
        var isServed = neighbours.Exists(other => Mounts(other.Spec.Task, "proxy.sock"))
            || proxies.Exists(proxy => StackOf(proxy.Traefik) == stack);
        return isServed ? [] : proxies;
    }

    /// <summary>The nodes on which a site's proxies look for containers, or are about to.</summary>
    public static HashSet<string> NodesFor(StoreView view, Service site) => NodesOf(view, Of(view, site));

    public static HashSet<string> NodesOf(StoreView view, List<SocketProxy> proxies) =>
    [
        .. from proxy in proxies
           from task in view.TasksOfService(proxy.Reader.Id)
           where task.IsRunnable() && task.NodeId.Length > 0
           select task.NodeId,
    ];

    public static string? StackOf(Service service) => service.Spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel);

    private static bool Mounts(TaskSpec? task, string socket) =>
        (task?.Container?.Mounts ?? []).Any(mount => mount.Type == Mount.Types.MountType.Bind && Path.GetFileName(mount.Source) == socket);

    private static IEnumerable<string> NetworksOf(StoreView view, Service service) =>
        NetworkRules.Attachments(NetworkOwners.OrSelf(view, service).Spec).Select(network => network.Target);

    /// <summary>Its providers may be in a file, so without one among its arguments and variables, its names decide.</summary>
    private static bool IsTraefik(ServiceSpec spec)
    {
        var container = spec.Task.Container ?? new();
        if (Sets("providers.docker.swarmmode") || (Sets("providers.swarm") && !Sets("providers.docker")))
        {
            return false;
        }

        return Sets("providers.docker") || spec.Annotations.Name.Split('_')[^1] == "traefik"
            || ImageParts.Split(container.Image).Name.Split('/')[^1] == "traefik";

        bool Sets(string option) => container.Command.Concat(container.Args).Concat(container.Env)
            .Any(word => word.Replace('_', '.').Contains(option, AnyCase) && !word.EndsWith($"{option.Split('.')[^1]}=false", AnyCase));
    }

    private static Service? SocketProxyOf(StoreView view, Service traefik) => view.Services.All.FirstOrDefault(other =>
        MountsSocket(other.Spec.Task) && $"{other.Spec.Annotations.Name} {other.Spec.Task.Container.Image}".Contains("socket", AnyCase)
        && NetworksOf(view, other).Intersect(NetworksOf(view, traefik)).Any());
}
