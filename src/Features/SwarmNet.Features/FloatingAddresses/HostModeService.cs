namespace SwarmNet.Features.FloatingAddresses;

/// <summary>A service with ports in host mode. They answer at a floating address only if the holder runs one of its tasks. Pure.</summary>
/// <param name="Service">The service.</param>
/// <param name="Ports">Those ports.</param>
/// <param name="NodeIds">The nodes that serve them.</param>
internal sealed record HostModeService(Service Service, List<uint> Ports, HashSet<string> NodeIds)
{
    /// <summary>Whether it has port 80 or 443, and so is taken for the site's proxy.</summary>
    public bool IsProxy => Ports.Exists(port => port is 80 or 443);

    public static bool IsHostMode(PortConfig port) => port is { PublishMode: PublishMode.Host, PublishedPort: > 0 };

    /// <summary>It is asked at every change of a task, so it allocates no enumerator.</summary>
    public static bool HasHostPort(SwarmTask task)
    {
        for (var i = 0; i < task.Endpoint?.Ports.Count; i++)
        {
            if (IsHostMode(task.Endpoint.Ports[i]))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Those that some node serves.</summary>
    public static List<HostModeService> All(StoreView view) =>
    [
        .. view.Services.All.Where(service => service.Spec.Endpoint?.Ports.Any(IsHostMode) == true)
            .Select(service => Of(view, service)).Where(one => one.NodeIds.Count > 0),
    ];

    /// <summary>The higher, the better. A proxy outweighs any number of other services.</summary>
    public static (int Proxies, int Services) ScoreOf(Node node, List<HostModeService> services) =>
        (services.Count(one => one.IsProxy && one.NodeIds.Contains(node.Id)), services.Count(one => one.NodeIds.Contains(node.Id)));

    private static HostModeService Of(StoreView view, Service service)
    {
        var found = new HostModeService(
            service, [.. service.Spec.Endpoint.Ports.Where(IsHostMode).Select(port => port.PublishedPort).Distinct()], []);

        // A move ends long connections, so only a proxy's restart is worth one. Other tasks count as soon as they are assigned.
        found.NodeIds.UnionWith(
            from task in view.TasksOfService(service.Id)
            where task is { DesiredState: <= TaskState.Running, NodeId.Length: > 0 }
            where !found.IsProxy || task.Status.State == TaskState.Running
            select task.NodeId);
        return found;
    }
}
