using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Rebalancing;

/// <summary>Spreading a service's tasks over the nodes again.</summary>
internal static class RebalanceCalls
{
    /// <summary>Lists the moves that rebalancing would make.</summary>
    public static readonly Call<RebalanceQuery, None, List<ServiceMoves>> Forecast =
        new("GET /swarmnet/rebalance", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);

    /// <summary>Starts to rebalance a service.</summary>
    public static readonly Call<RebalanceTarget, None, RebalanceProgress> Start =
        new("POST /swarmnet/services/{id}/rebalance", Deploy | Operate, RouteScope.Leader, FeatureJson.Wire);

    /// <summary>Gives the progress of a service's latest rebalancing. It is empty if there was none.</summary>
    public static readonly Call<string, None, RebalanceProgress> Show =
        new("GET /swarmnet/services/{id}/rebalance", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);
}

/// <param name="Service">The services; by default all replicated ones.</param>
/// <param name="Even">Also evens out the nodes.</param>
internal sealed record RebalanceQuery(List<string> Service, bool Even = false);

/// <param name="Id">The service.</param>
/// <param name="Named">The operator has named this service.</param>
/// <param name="Even">Also evens out the nodes.</param>
internal sealed record RebalanceTarget(string Id, bool Named = false, bool Even = false);

internal sealed record ServiceMoves
{
    public string ID { get; set; } = "";

    public string Name { get; set; } = "";

    public bool Worthwhile { get; set; }

    public List<ForecastMove> Moves { get; set; } = [];

    public List<string> Notes { get; set; } = [];
}

internal sealed record ForecastMove(string Task = "", string TaskID = "", string From = "", string To = "");

internal sealed record RebalanceProgress
{
    /// <summary><c>running</c>, <c>completed</c> or <c>stopped</c>.</summary>
    public string? State { get; set; }

    public string? Message { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? StartedAt { get; set; }

    public ulong? Moved { get; set; }
}
