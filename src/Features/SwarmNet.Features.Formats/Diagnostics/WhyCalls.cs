using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>Explanations, which any manager gives from its own store, with or without a leader.</summary>
internal static class WhyCalls
{
    /// <summary>Lists everything that is in trouble. It takes neither of the parameters.</summary>
    public static readonly Call<WhyQuery, None, WhyAnswer> OfSwarm =
        new("GET /swarmnet/why", Everybody | Quiet, RouteScope.NodeAndSwarm, FeatureJson.Wire);

    /// <summary>Explains a service, a task, a node or a network, or how a name resolves.</summary>
    public static readonly Call<WhyTarget, None, WhyAnswer> OfName =
        new("GET /swarmnet/why/{name}", Everybody | Quiet, RouteScope.NodeAndSwarm, FeatureJson.Wire);

    /// <summary>Lists a service's changes, oldest first.</summary>
    public static readonly Call<string, None, List<ListedChange>> History =
        new("GET /swarmnet/services/{id}/history", Everybody | Quiet, RouteScope.NodeAndSwarm, FeatureJson.Wire);
}

internal sealed record WhyQuery(string? From = null, string? Type = null);

/// <param name="Name">A name or an ID.</param>
/// <param name="From">Explains how the name resolves in this service's tasks, and whether they may connect.</param>
/// <param name="Type">Looks only for a <c>service</c>, <c>task</c>, <c>node</c> or <c>network</c>.</param>
internal sealed record WhyTarget(string Name, string? From = null, string? Type = null);

internal sealed record WhyAnswer
{
    public string Type { get; set; } = "";

    public string ID { get; set; } = "";

    public string Name { get; set; } = "";

    public bool Healthy { get; set; }

    public string Summary { get; set; } = "";

    /// <summary>At most 20.</summary>
    public List<WhyReason> Reasons { get; set; } = [];
}

internal sealed record WhyReason
{
    public string Subject { get; set; } = "";

    public string Text { get; set; } = "";

    /// <summary>What would help, with commands in backquotes.</summary>
    public string Cure { get; set; } = "";

    /// <summary>Those commands, the least destructive first.</summary>
    public List<Remedy> Remedies { get; set; } = [];

    /// <summary>The last lines of a task's log.</summary>
    public List<string> Lines { get; set; } = [];

    /// <summary>It is information, and no trouble.</summary>
    public bool Note { get; set; }

    /// <summary>A task whose log is only on its node.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public string LogOf { get; set; } = "";
}

internal sealed record ListedChange
{
    /// <summary><c>created</c>, <c>updated</c>, <c>scaled</c> or <c>rolled back</c>.</summary>
    public string Kind { get; set; } = "";

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset At { get; set; }

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset? EndedAt { get; set; }

    /// <summary>
    /// Docker's update state, <c>failed</c> after an automatic rollback, <c>superseded</c>, or empty if no task was replaced.
    /// </summary>
    public string State { get; set; } = "";

    public string Message { get; set; } = "";

    public string Image { get; set; } = "";

    public ulong? Replicas { get; set; }

    /// <summary>The fields that changed.</summary>
    public List<string> Changes { get; set; } = [];
}
