using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Web;

namespace SwarmNet.Testing;

/// <summary>One line of <c>journey.txt</c>, as <c>tests/tools/record-calls.js</c> has recorded it.</summary>
internal sealed record RecordedCommand(
    string Command, DateTimeOffset At, int ExitCode, string Out, string Error, List<RecordedExchange> Exchanges)
{
    public static List<RecordedCommand> All { get; } = Read();

    public override string ToString() => Command;

    private static List<RecordedCommand> Read()
    {
        var path = Environment.GetEnvironmentVariable("SWARMNET_RECORDING")
            ?? Path.Combine(RecordedSurface.Repository, "tests", "Calls", "recording.jsonl.gz");
        using var lines = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        return [.. lines.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonSerializer.Deserialize<RecordedCommand>(line)!)
            .Select(command => command with { Exchanges = command.Exchanges.ConvertAll(WithoutUnread) })];
    }

    /// <summary>The recorded build has also sent members that no release reads. They are not declared.</summary>
    private static RecordedExchange WithoutUnread(RecordedExchange exchange) => exchange.Path.Split('?')[0].Split('/') switch
    {
        [_, "networks", _, "update"] => exchange with { Body = Only(exchange.Body!, "Labels") },
        [.., "confirm-rollback"] => exchange with { Body = Only(exchange.Body!, "Number") },
        [.., "hold"] => exchange with { Answer = exchange.Answer!.Replace(",\"Port\":0", "") },
        [.., "archive" or "clone"] => exchange with
        {
            Path = Regex.Replace(
                exchange.Path, "(?<=like=)[^&]+", like => Uri.EscapeDataString(Only(Uri.UnescapeDataString(like.Value), "Labels", "Options"))),
        },
        _ => exchange,
    };

    private static string Only(string json, params string[] names) => new JsonObject(JsonNode.Parse(json)!.AsObject()
        .IntersectBy(names, member => member.Key).Select(member => KeyValuePair.Create(member.Key, member.Value?.DeepClone()))).ToJsonString();
}

/// <summary>A request and its answer. A body that is not JSON is null.</summary>
internal sealed record RecordedExchange(string Method, string Path, bool BetweenNodes, string? Body, int Status, string? Answer)
{
    private const string ZeroTime = "\"0001-01-01T00:00:00\\u002B00:00\"";

    /// <summary>What a path's query says, whatever its order and its spelling of true. Empty and false parameters say nothing.</summary>
    public static string QueryOf(string path)
    {
        var query = HttpUtility.ParseQueryString(path.Split('?', 2).ElementAtOrDefault(1) ?? "");
        return string.Join('&',
            from name in query.AllKeys.Order(StringComparer.Ordinal)
            let value = query[name]!
            where value is not ("" or "0" or "False" or "false")
            select $"{name}={value switch { "True" or "true" => "1", ['{', ..] => Stated(value), _ => value }}");
    }

    /// <summary>What a request's body says, whatever the order of its members. Null, empty, false and 0 say nothing.</summary>
    public static string Stated(string? body) => Sorted(
        JsonNode.Parse(body is { Length: > 0 } ? body : "{}"),
        value => value?.ToJsonString() is not (null or "[]" or "{}" or "\"\"" or "false" or "0" or ZeroTime))!.ToJsonString();

    public static JsonNode? Sorted(JsonNode? node, Func<JsonNode?, bool> isKept) => node switch
    {
        JsonObject members => new JsonObject(members.Select(member => KeyValuePair.Create(member.Key, Sorted(member.Value, isKept)))
            .Where(member => isKept(member.Value)).OrderBy(member => member.Key, StringComparer.Ordinal)),
        JsonArray items => new JsonArray([.. items.Select(item => Sorted(item, isKept))]),
        _ => node?.DeepClone(),
    };
}
