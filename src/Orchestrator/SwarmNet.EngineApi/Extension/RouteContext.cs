using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Passing;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.EngineApi;

/// <summary>What the API server gives to routes, and their way to the features' hooks.</summary>
/// <param name="Options">The node, its engine and the clock.</param>
/// <param name="Cluster">This node's manager. It throws the 503 that tells why there is none.</param>
/// <param name="AskNode">Calls the API of any node.</param>
/// <param name="Tunnel">The way to the Docker Engine that has this node's containers; null if there is none.</param>
internal sealed record RouteContext(EngineApiOptions Options, Func<ClusterAccess> Cluster, AskNode AskNode, EngineTunnel? Tunnel)
{
    private readonly DaemonFeature[] _features = [.. Options.Features.Select(entry => entry.Feature).OfType<DaemonFeature>()];

    public SharedState Shared { get; } = new();

    /// <summary>This node's manager; null if there is none.</summary>
    public ClusterAccess? FindCluster() => ClusterAccess.Find(Cluster);

    public IEnumerable<string> Warnings(ApiTopic topic) => _features.Reverse().SelectMany(feature => feature.Warnings(this, topic));

    public IEnumerable<(string Name, string Text)> Fields(ApiTopic topic) => _features.SelectMany(feature => feature.Fields(this, topic));

    public async Task<List<DiskUsageRoutes.Usage>> DiskUsageAsync(ApiTopic topic, CancellationToken cancellationToken)
    {
        List<DiskUsageRoutes.Usage> all = [];
        foreach (var feature in _features)
        {
            all.AddRange(await feature.DiskUsageAsync(this, topic, cancellationToken));
        }

        return all;
    }

    public ApiRoute Wrap(ApiRoute route) => _features.Aggregate(route, (inner, feature) => feature.Wrap(this, inner));
}
