using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.FloatingAddresses;

internal static class FloatingCalls
{
    /// <summary>Lists the floating addresses, and who holds them.</summary>
    public static readonly Call<None, None, List<FloatingHolder>> List =
        new("GET /swarmnet/floating", Everybody | Quiet, RouteScope.Swarm, FeatureJson.Wire);
}

internal sealed record FloatingHolder
{
    public string Address { get; set; } = "";

    /// <summary>It is absent while nobody holds the address.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public string NodeID { get; set; } = "";

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Node { get; set; } = "";

    public bool Refused { get; set; }

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string Problem { get; set; } = "";
}
