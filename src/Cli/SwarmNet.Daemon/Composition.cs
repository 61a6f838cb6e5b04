using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Reach;
using SwarmNet.Manager;

namespace SwarmNet.Daemon;

/// <summary>Takes from a list of features what the manager and the node need.</summary>
internal static class Composition
{
    public static List<ManagerFeature> ManagerParts(this IReadOnlyList<FeatureEntry> entries, NodePlace place)
    {
        var features = entries.Select(entry => entry.Feature).ToList();
        return [new LabelOwnership(features), new NodeClientSupply(place.Options.Socket, place.ApiClosing), .. features];
    }

    public static List<INodePart> NodeParts(
        this IReadOnlyList<FeatureEntry> entries, DaemonOptions options, string nodeId, HostEngine engine, ILoggerFactory loggers)
    {
        var host = new NodeHost(nodeId, engine.Containers, engine.Problems, loggers)
        {
            DataRoot = options.DataRoot,
            SwarmState = options.SwarmState,
            TunnelSocket = EngineApiServer.TunnelSocketBeside(options.Socket),
            FloatingAddressCommand = options.FloatingAddressCommand,
            Firewall = engine.Edge.Firewall,
            Volumes = engine.Volumes,
            Images = engine.Images,
        };
        return [.. entries.Select(entry => entry.Feature).OfType<DaemonFeature>().SelectMany(feature => feature.NodeParts(host))];
    }

    /// <summary>Lets the leader's work call the nodes' Engine API.</summary>
    private sealed class NodeClientSupply(string socket, CancellationToken closing) : ManagerFeature
    {
        public override void AddServices(IServiceCollection services, ManagerEndpoint port) => NodeClient.AddTo(port, socket, closing);
    }
}
