using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Policy;

internal static class PolicyCalls
{
    /// <summary>Changes the labels of a network that confine it, and nothing else.</summary>
    public static readonly Call<NetworkTarget, NetworkLabelChange, UpdatedNetwork> UpdateNetwork =
        new("POST /networks/{id}/update", Deploy, RouteScope.Leader, FeatureJson.Wire);
}

/// <param name="Id">The network's ID or name.</param>
/// <param name="Version">Refuses the change unless the network still has this version.</param>
/// <param name="Intended">The labels, separated by commas, whose lifting needs no warning.</param>
internal sealed record NetworkTarget(string Id, ulong? Version = null, string? Intended = null);

internal sealed record NetworkLabelChange
{
    /// <summary>
    /// <c>swarmnet.isolate</c> is applied, or removed if it is absent. <c>swarmnet.accept-from</c>
    /// and <c>swarmnet.stack.protections</c> are
    /// applied if they are present, and removed if they are empty.
    /// </summary>
    public Dictionary<string, string> Labels { get; set; } = [];
}

internal sealed record UpdatedNetwork
{
    public string ID { get; set; } = "";

    /// <summary>One for each protection that the change lifts.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public List<string> Warnings { get; set; } = [];
}
