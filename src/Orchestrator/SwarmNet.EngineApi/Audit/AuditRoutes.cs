using System.Globalization;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Audit;

/// <summary>
/// <c>GET /swarmnet/audit?since=&amp;until=&amp;who=&amp;tail=</c>: <c>{Entries, Missing: [{Node, Reason}]}</c> of all managers, oldest first; on any other node its own.
/// <c>/swarmnet/node/audit</c> is one node's part.
/// </summary>
internal sealed class AuditRoutes(AuditLog log, Func<ClusterAccess?> cluster, AskNode askNode, EngineApiOptions options)
{
    private const int DefaultTail = 100;
    private const int MaxTail = 10_000;

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/swarmnet/audit", request => AnswerAsync(
            request, cluster() is { } access ? access.View.Nodes.All.Where(node => node.ManagerStatus is not null && node.Id != access.NodeId) : [])),
        new("GET", "/swarmnet/node/audit", request => AnswerAsync(request, [])),
    ];

    private async Task AnswerAsync(ApiRequest request, IEnumerable<Node> others)
    {
        var tail = request.Query("tail") switch
        {
            "" => DefaultTail,
            var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count is > 0 and <= MaxTail => count,
            var text => throw new ApiException(400, $"tail is a number from 1 to {MaxTail}, not \"{text}\": earlier entries are reached with until"),
        };
        var (since, until, who) = (Time(request, "since"), Time(request, "until"), request.Query("who"));
        var own = log.Read(entry => TimeOf(entry) is var at && !(at < since) && !(at > until) && (who.Length == 0 || who == $"{entry["Who"]}"), tail);
        Part[] parts =
        [
            new(options.Engine.Hostname, [.. own], log.Lost > 0 ? $"{log.Lost} lines could not be written since its daemon started" : ""),
            .. await Task.WhenAll(others.Select(node => AskAsync(request, node))),
        ];
        Array.ForEach(parts, part => part.Entries.ForEach(entry => entry["Node"] = part.Node));
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.List("Entries", parts.SelectMany(part => part.Entries).OrderBy(TimeOf).TakeLast(tail), static (json, entry) => entry.WriteTo(json));
            json.List("Missing", parts.Where(part => part.Gap.Length > 0), static (json, part) => new JsonObject { ["Node"] = part.Node, ["Reason"] = part.Gap }.WriteTo(json));
            json.WriteEndObject();
        });
    }

    private async Task<Part> AskAsync(ApiRequest request, Node node)
    {
        var name = node.Description?.Hostname ?? node.Id;
        try
        {
            var answer = await askNode(node.Id, "GET", $"/swarmnet/node/audit{request.Http.Request.QueryString}", null, request.Aborted) as JsonObject;
            return new(name, [.. (answer?["Entries"] as JsonArray ?? []).OfType<JsonObject>()], answer?["Missing"] is JsonArray and [JsonObject gap] ? $"{gap["Reason"]}" : "");
        }
        catch (ApiException refusal)
        {
            return new(name, [], refusal.Message);
        }
    }

    private DateTimeOffset? Time(ApiRequest request, string name) => request.Query(name) switch
    {
        "" => null,
        var text when GoTime.TryParse(text, options.Time.GetUtcNow(), out var time) => time,
        var text => throw new ApiException(400, $"{name} is a time such as 2026-01-02T15:04:05Z, or 30m for so long ago, not \"{text}\""),
    };

    private static DateTimeOffset TimeOf(JsonObject entry) => DateTimeOffset.TryParse($"{entry["At"]}", CultureInfo.InvariantCulture, out var time) ? time : default;

    private sealed record Part(string Node, List<JsonObject> Entries, string Gap);
}
