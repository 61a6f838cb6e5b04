using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Logs;
using SwarmNet.EngineApi.Passing;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.EngineApi;

/// <summary>The routes of one node, in the order in which they are matched.</summary>
internal static class ServedRoutes
{
    public static List<ApiRoute> All(EngineApiOptions options, Func<ClusterAccess> cluster, EngineTunnel? tunnel) =>
        Served(Declared(options, cluster, tunnel), tunnel);

    public static List<ApiRoute> Served(List<ApiRoute> declared, EngineTunnel? tunnel) =>
        declared.FindAll(route => tunnel is null || !route.NeedsOwnEngine);

    /// <summary>Includes the routes that this node does not serve, because as a manager it passes them on to others.</summary>
    public static List<ApiRoute> Declared(EngineApiOptions options, Func<ClusterAccess> cluster, EngineTunnel? tunnel)
    {
        var api = new RouteContext(options, cluster, new NodeClient(options, cluster).AskAsync, tunnel);
        var ofFeatures = options.Features.SelectMany(entry => entry.Routes).SelectMany(make => make(api));
        return [.. OfSwarm(api).Concat(ofFeatures).Concat(OfEngine(api)).Select(api.Wrap)];
    }

    private static List<ApiRoute> OfSwarm(RouteContext api)
    {
        var (options, cluster) = (api.Options, api.Cluster);
        return
        [
            .. new SystemRoutes(api).All,
            .. new SwarmRoutes(options.Node, cluster).All,
            .. new GrantRoutes(cluster, options.Time).All,
            .. ApiRoute.OfSwarm(new NodeRoutes(api).All),
            .. ApiRoute.OfSwarm(new ServiceRoutes(api).All),
            .. ApiRoute.OfSwarm(new SwarmLogRoutes(cluster, options.Logs, options.Time).All, reads: RouteScope.Leader),
            .. ApiRoute.OfSwarm(new TaskRoutes(cluster).All),
            .. new ClusterRoutes(cluster, api.AskNode, options.Time).All,
            .. ApiRoute.OfSwarm(NetworkRoutes.For(api).All, reads: RouteScope.NodeAndSwarm),
            .. ApiRoute.OfSwarm(new SecretRoutes(cluster).All),
            .. new EventRoutes(options.Events, options.Time).All,
        ];
    }

    private static IEnumerable<ApiRoute> OfEngine(RouteContext api)
    {
        var options = api.Options;
        if (api.Tunnel is { } tunnel)
        {
            return options.OtherEngine!.Containers is { } containers ? new PassedContainerRoutes(tunnel, containers).All : [];
        }

        var images = new ImageRoutes(options.Images, options.Containers, options.Time, options.LocalEvents);
        return
        [
            .. images.All,
            .. new RegistryRoutes(options.Puller, images).All,
            .. new ContainerRoutes(options.Containers, options.Volumes, name => (options.Images
                ?? throw new ApiException(501, "this engine keeps no images")).Inspect(name), options.Time, options.LocalEvents,
                options.Networks).All,
            .. new DiskUsageRoutes(options.Images, options.Containers, options.Volumes, options.Time, api.DiskUsageAsync).All,
            .. new PluginRoutes(options.PluginVolumes?.Managed).All,
            .. new VolumeRoutes(options.Volumes, options.PluginVolumes, options.Containers, options.LocalEvents, options.Time).All,
        ];
    }
}
