using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Planning;

/// <summary>Dry runs.</summary>
internal static class PlanCalls
{
    /// <summary>
    /// Tries changes on a scratch copy of the swarm, removals first and services last. It is audited, because it tells whether a guess
    /// of a secret's data is right.
    /// </summary>
    public static readonly Call<None, PlanRequest, PlanAnswer> Plan = new("POST /swarm/plan", Deploy, RouteScope.Leader, FeatureJson.Wire);
}

/// <summary>The objects are the bodies of Docker's <c>create</c> calls. They are matched with the swarm's by their exact names.</summary>
internal sealed record PlanRequest
{
    public List<JsonElement> Networks { get; set; } = [];

    public List<JsonElement> Secrets { get; set; } = [];

    public List<JsonElement> Configs { get; set; } = [];

    /// <summary>A reference to a secret or a config without an ID gets the newest version of its name.</summary>
    public List<JsonElement> Services { get; set; } = [];

    /// <summary>These are removed before anything else is tried.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public List<string> RemoveServices { get; set; } = [];

    /// <summary>A stack's own network that differs is created again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RecreateNetworks { get; set; }

    /// <summary>A secret gets the given value also if a rotation or a deployment has replaced that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OldSecrets { get; set; }

    /// <summary>The plan assumes that this stack's mixed volumes have been accepted.</summary>
    public string? AcceptMixedVolumesOf { get; set; }
}

internal sealed record PlanAnswer
{
    /// <summary>One for each object.</summary>
    public List<PlanStep> Steps { get; set; } = [];
}
