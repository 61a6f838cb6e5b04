using SwarmNet.EngineApi.Http;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Not Docker's: who holds each floating address.</summary>
internal static class FloatingRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [FloatingCalls.List.Map((_, _) => FloatingOutcome.All(api.Cluster().View, api.Options.Time.GetUtcNow()).Select(Describe).ToList())];

    private static FloatingHolder Describe(FloatingOutcome outcome) => new()
    {
        Address = outcome.Address,
        NodeID = outcome.Holder?.Id ?? "",
        Node = outcome.HolderName ?? "",
        Refused = outcome.IsRefused,
        Problem = outcome.Problem ?? "",
    };
}
