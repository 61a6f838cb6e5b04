using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.HostFirewalls;

/// <summary>What deployments ask about the nodes' firewalls.</summary>
internal static class FirewallCalls
{
    /// <summary>Gives a warning for each published port that a node's firewall does not allow, with the command that opens it.</summary>
    public static readonly Call<ClosedPortsQuery, None, List<string>> ClosedPorts =
        new("GET /swarmnet/closed-ports", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);
}

/// <param name="Stack">Only the ports of this stack.</param>
/// <param name="Service">Only the ports of the service with this ID.</param>
internal sealed record ClosedPortsQuery(string Stack = "", string Service = "");
