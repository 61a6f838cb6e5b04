using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.Features.FloatingAddresses;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>Not Docker's: who holds each floating address.</summary>
internal sealed class FloatingRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    public IEnumerable<ApiRoute> All => [new("GET", "/swarmnet/floating", ListAsync)];

    private Task ListAsync(ApiRequest request) =>
        request.WriteListAsync(FloatingOutcome.All(cluster().View, time.GetUtcNow()), static (json, outcome) =>
        {
            json.WriteStartObject();
            json.WriteString("Address", outcome.Address);
            json.StringIfAny("NodeID", outcome.Holder?.Id);
            json.StringIfAny("Node", outcome.HolderName);
            json.WriteBoolean("Refused", outcome.IsRefused);
            json.StringIfAny("Problem", outcome.Problem);
            json.WriteEndObject();
        });
}
