using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.Features.Deployments;

namespace SwarmNet.Features.StackBackups;

/// <summary>The JSON of backups, restores and pauses. The types have setters, so that absent members keep their defaults.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    PropertyNameCaseInsensitive = true, UseStringEnumConverter = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StackManifest))]
[JsonSerializable(typeof(BackupDescription))]
[JsonSerializable(typeof(PlannedRestore))]
[JsonSerializable(typeof(RestoreRequest))]
[JsonSerializable(typeof(RestoreStatus))]
[JsonSerializable(typeof(PauseRequest))]
[JsonSerializable(typeof(StoppedServices))]
[JsonSerializable(typeof(HoldRequest))]
[JsonSerializable(typeof(SourceMessage))]
internal sealed partial class BackupJson : JsonSerializerContext
{
    /// <summary>A null counts as absent, as it does in Docker's API.</summary>
    /// <exception cref="JsonException">The text is not of that type.</exception>
    public static T Read<T>(string text)
    {
        try
        {
            var tree = JsonNode.Parse(text);
            RemoveNulls(tree);
            return tree.Deserialize(TypeOf<T>()) ?? throw new JsonException("expected an object");
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            throw new JsonException("a member is repeated, or a text is not valid Unicode", error);
        }
    }

    public static JsonObject Write<T>(T value) => JsonSerializer.SerializeToNode(value, TypeOf<T>())!.AsObject();

    private static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)Default.GetTypeInfo(typeof(T))!;

    private static void RemoveNulls(JsonNode? node)
    {
        if (node is JsonArray items)
        {
            items.RemoveAll(item => item is null);
            items.ToList().ForEach(RemoveNulls);
        }
        else if (node is JsonObject members)
        {
            var kept = members.Where(member => member.Value is not null).ToList();
            members.Clear();
            kept.ForEach(members.Add);
            kept.ForEach(member => RemoveNulls(member.Value));
        }
    }
}
