using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Reads what a node has answered, which may be of any shape.</summary>
internal static class NodeAnswer
{
    private const int MaxSentence = 1024;

    // Each becomes an object many times its size. A container in a list has some 150.
    private const int MaxTokens = 500_000;

    /// <summary>Throws <see cref="JsonException"/> now for what would else throw when it is looked at.</summary>
    public static JsonNode? Parse(byte[] utf8)
    {
        try
        {
            var reader = new Utf8JsonReader(utf8);
            for (var tokens = 0; reader.Read(); tokens++)
            {
                if (tokens == MaxTokens)
                {
                    throw new JsonException($"it has more than {MaxTokens} names and values");
                }

                _ = reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName ? reader.GetString() : null;
            }
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException("a string is not Unicode", e);
        }

        return JsonNode.Parse(utf8, documentOptions: new JsonDocumentOptions { AllowDuplicateProperties = false });
    }

    public static JsonNode? At(JsonNode? parent, string name) => (parent as JsonObject)?[name];

    public static string Text(JsonNode? node) => node is JsonValue value && value.TryGetValue<string>(out var text) ? text : "";

    public static long? Number(JsonNode? node) => node is JsonValue value && value.TryGetValue<long>(out var number) ? number : null;

    public static IEnumerable<string> Texts(JsonNode? node) => (node as JsonArray ?? []).Select(Text);

    public static IEnumerable<JsonObject> Objects(JsonNode? node) => (node as JsonArray ?? []).OfType<JsonObject>();

    /// <summary>Whether it is an id as engines make them for containers, processes and anonymous volumes.</summary>
    public static bool IsId(string text) => text.Length == 64 && text.All(char.IsAsciiHexDigitLower);

    /// <summary>A text that is fit for a message on a terminal.</summary>
    public static string Sentence(string text) => Printable.Of(string.Concat(text.EnumerateRunes().Take(MaxSentence)));

    /// <summary>The host name that a node says it has; its id without one.</summary>
    public static string NameOf(StoreView view, string nodeId) => view.Nodes.Get(nodeId)?.Description?.Hostname is { Length: > 0 } name ? Sentence(name) : nodeId;

    /// <summary>A copy without control characters, in names and values.</summary>
    public static JsonNode? Cleaned(JsonNode? node) => node switch
    {
        JsonObject members => new JsonObject(members.Where(member => !member.Key.Any(char.IsControl)).Select(member => KeyValuePair.Create(member.Key, Cleaned(member.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Cleaned)]),
        _ => Text(node) is { Length: > 0 } text ? JsonValue.Create(Printable.Of(text)) : node?.DeepClone(),
    };
}
