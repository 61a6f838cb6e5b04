using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace SwarmNet.EngineApi;

/// <summary>The types of the calls that belong to no feature.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(AuditQuery))]
[JsonSerializable(typeof(AuditReport))]
[JsonSerializable(typeof(CreatedGrant))]
[JsonSerializable(typeof(DockerListQuery))]
[JsonSerializable(typeof(Gathered<JsonObject>))]
[JsonSerializable(typeof(Gathered<PrunedObject>))]
[JsonSerializable(typeof(List<GrantInfo>))]
[JsonSerializable(typeof(NewGrant))]
[JsonSerializable(typeof(PruneQuery))]
[JsonSerializable(typeof(TaskStatsQuery))]
internal sealed partial class CoreJson : JsonSerializerContext
{
    public static WireJson Wire => field ??= new(Default);
}
