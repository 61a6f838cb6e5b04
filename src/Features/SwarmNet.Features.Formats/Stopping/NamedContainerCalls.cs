using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Stopping;

/// <summary>Docker's routes of the same names lead here for a name of Compose, and these take their parameters.</summary>
internal static class NamedContainerCalls
{
    /// <summary>Stops the service of a project's container. Status 304 means that it was stopped already.</summary>
    public static readonly Call<string, None, None> Stop =
        new("POST /swarmnet/containers/{name}/stop", Deploy | Operate, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Starts the service of a project's container. Status 304 means that it was running already.</summary>
    public static readonly Call<string, None, None> Start =
        new("POST /swarmnet/containers/{name}/start", Deploy | Operate, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Restarts the service of a project's container.</summary>
    public static readonly Call<string, None, None> Restart =
        new("POST /swarmnet/containers/{name}/restart", Deploy | Operate, RouteScope.Leader, FeatureJson.Wire);
}
