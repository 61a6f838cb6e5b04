using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Swarm;
using static SwarmNet.EngineApi.Access.RouteRights;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Not Docker's: who holds each floating address.</summary>
internal sealed class FloatingRoutes(Func<ClusterAccess> cluster, TimeProvider time)
{
    public IEnumerable<ApiRoute> All => [new("GET", "/swarmnet/floating", ListAsync, Everybody | Quiet)];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => ApiRoute.OfSwarm(new FloatingRoutes(api.Cluster, api.Options.Time).All);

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
