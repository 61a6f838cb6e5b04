using System.Text.Json;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Diagnostics.Traffic;

namespace SwarmNet.EngineApi.Diagnostics;

/// <summary>Not Docker's: which services talk to each other, in the swarm and as far as this node counts it.</summary>
internal sealed class TrafficRoutes(ISwarmNode node, Func<ClusterAccess> cluster, TrafficMap map)
{
    public IEnumerable<ApiRoute> All => [new("GET", "/swarmnet/traffic", OfSwarmAsync), new("GET", TrafficMap.NodePath, OfNodeAsync)];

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
