using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.Diagnostics.Traffic;

/// <summary>Not Docker's: which services talk to each other, in the swarm and as far as this node counts it.</summary>
internal sealed class TrafficRoutes(ISwarmNode node, Func<ClusterAccess> cluster, TrafficMap map)
{
    public IEnumerable<ApiRoute> All =>
        [new("GET", "/swarmnet/traffic", OfSwarmAsync, Everybody | Quiet), new("GET", TrafficMap.NodePath, OfNodeAsync)];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new TrafficRoutes(api.Options.Node, api.Cluster, MapOf(api)).All;

    public static TrafficMap MapOf(RouteContext api) => api.Shared.Get(() => new TrafficMap(api.AskNode, api.Options.Time));

    private async Task OfSwarmAsync(ApiRequest request)
    {
        var report = await map.ReadAsync(cluster().View).WaitAsync(request.Aborted);
        await request.WriteJsonAsync(200, json => JsonSerializer.Serialize(json, report, TrafficJson.Default.TrafficReport));
    }

    private async Task OfNodeAsync(ApiRequest request)
    {
        var share = await node.ReadTrafficAsync(request.Aborted);
        await request.WriteJsonAsync(200, json => JsonSerializer.Serialize(json, share, TrafficJson.Default.NodeTraffic));
    }
}
