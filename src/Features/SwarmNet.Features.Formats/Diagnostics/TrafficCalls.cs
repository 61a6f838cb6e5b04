using System.Text.Json.Serialization;
using SwarmNet.Agent.Network.Traffic;
using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Diagnostics.Traffic;

/// <summary>Which services talk to each other.</summary>
internal static class TrafficCalls
{
    /// <summary>Gives the swarm's traffic map.</summary>
    public static readonly Call<None, None, TrafficReport> OfSwarm =
        new("GET /swarmnet/traffic", Everybody | Quiet, RouteScope.Node, FeatureJson.Wire);
}

internal sealed record TrafficReport
{
    /// <summary>When its oldest part was read.</summary>
    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset At { get; set; }

    /// <summary>The 4,096 busiest. A pair's ports beyond 16 are merged as port 0.</summary>
    public IReadOnlyList<TrafficEdge> Edges { get; set; } = [];

    /// <summary>The nodes, by ID, whose share is not in the map.</summary>
    public List<MissingNode> Missing { get; set; } = [];

    /// <summary>Connections to the outside, by address; absent if there are none.</summary>
    public IReadOnlyList<TrafficEdge>? Egress { get; set; }

    /// <summary>Attempts that the network policy has denied; absent if there are none.</summary>
    public IReadOnlyList<TrafficEdge>? Denied { get; set; }

    /// <summary>The same for audit mode, which lets them pass.</summary>
    public IReadOnlyList<TrafficEdge>? Audited { get; set; }
}
