using System.Text.Json.Serialization;

namespace SwarmNet.Engine.Volumes;

/// <summary>A named or anonymous volume: <c>volume.json</c> beside its data.</summary>
internal sealed record VolumeFile
{
    public required DateTimeOffset Created { get; init; }

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Options of the driver, as they were given.</summary>
    public IReadOnlyDictionary<string, string> Options { get; init; } = new Dictionary<string, string>();

    /// <summary>The folder of the node that is the volume; empty for one of its own.</summary>
    public string Device { get; init; } = "";

    /// <summary>The container that takes an anonymous volume with it; empty for a named one.</summary>
    public string ContainerId { get; init; } = "";

    /// <summary>The name under which a task has kept its data here; null if none has. No prune deletes it while it has that name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TaskDataOf { get; init; }
}

/// <summary>Serializers made at build time.</summary>
[JsonSerializable(typeof(VolumeFile))]
internal sealed partial class VolumeFileJson : JsonSerializerContext;
