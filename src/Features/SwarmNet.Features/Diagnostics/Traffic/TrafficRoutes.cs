using SwarmNet.EngineApi.Http;

namespace SwarmNet.Features.Diagnostics.Traffic;

/// <summary>Not Docker's: which services talk to each other, in the swarm and as far as this node counts it.</summary>
internal static class TrafficRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
    [
        TrafficCalls.OfSwarm.Map((request, _) => MapOf(api).ReadAsync(api.Cluster().View).WaitAsync(request.Aborted)),
        NodeTrafficCalls.Read.Map((request, _) => api.Options.Node.ReadTrafficAsync(request.Aborted)),
    ];

    public static TrafficMap MapOf(RouteContext api) => api.Shared.Get(() => new TrafficMap(api.AskNode, api.Options.Time));
}
