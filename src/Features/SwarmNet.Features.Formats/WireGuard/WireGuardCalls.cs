using SwarmNet.EngineApi;

namespace SwarmNet.Features.WireGuard;

internal static class WireGuardCalls
{
    /// <summary>Lists this node's WireGuard paths. Docker's <c>GET /nodes/{id}</c> has them under <c>WireGuard</c>.</summary>
    public static readonly Call<None, None, List<WireGuardPath>> Paths =
        new("GET /swarmnet/node/wireguard", RouteRights.Quiet, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.None };
}
