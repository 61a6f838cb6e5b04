using System.Text.Json.Nodes;

namespace SwarmNet.DockerEngine;

/// <summary>Something that happened in the engine (<c>GET /events</c>).</summary>
/// <param name="Type">Kind of object, for example <c>container</c>.</param>
/// <param name="Action">What happened to it, for example <c>die</c>.</param>
/// <param name="Id">The object's id.</param>
/// <param name="Attributes">Its name, labels and what changed.</param>
/// <param name="Scope"><c>local</c>, or <c>swarm</c> for the engine's own.</param>
/// <param name="Time">When.</param>
public sealed record EngineMessage(string Type, string Action, string Id, IReadOnlyDictionary<string, string> Attributes, string Scope, DateTimeOffset Time)
{
    internal static EngineMessage Of(JsonNode json) => new(
        Text(json[nameof(Type)]),
        Text(json[nameof(Action)]),
        Text(json["Actor"]?["ID"]),
        TextsOf(json["Actor"]?[nameof(Attributes)]),
        json["scope"] is { } scope ? Text(scope) : "local",
        DateTimeOffset.UnixEpoch.AddTicks((json["timeNano"]?.GetValue<long>() ?? 0) / TimeSpan.NanosecondsPerTick));

    internal static string Text(JsonNode? json) => json?.GetValue<string>() ?? "";

    internal static Dictionary<string, string> TextsOf(JsonNode? json) => (json as JsonObject ?? []).ToDictionary(pair => pair.Key, pair => Text(pair.Value));
}
