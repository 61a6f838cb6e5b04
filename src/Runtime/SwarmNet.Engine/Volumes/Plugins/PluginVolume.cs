using System.Text.Json;
using System.Text.Json.Serialization;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>A volume whose data a plugin keeps.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Driver">The plugin's name.</param>
/// <param name="Created">When this node first used it; the epoch for one that only the plugin knows.</param>
/// <param name="Labels">Its labels on this node.</param>
/// <param name="Options">The options that it was created with.</param>
/// <param name="ContainerId">The container that an anonymous volume goes with; empty for a named one.</param>
public sealed record PluginVolume(
    string Name, string Driver, DateTimeOffset Created, IReadOnlyDictionary<string, string> Labels,
    IReadOnlyDictionary<string, string> Options, string ContainerId)
{
    /// <summary>Where the host sees it, if the plugin was asked and has said so; otherwise empty.</summary>
    [JsonIgnore]
    public string Mountpoint { get => field ?? ""; init; }

    /// <summary>Whether the plugin was asked and has said that all nodes see the same volumes.</summary>
    [JsonIgnore]
    public bool IsGlobal { get; init; }

    /// <summary>What else the plugin has said of it; null for nothing.</summary>
    [JsonIgnore]
    public JsonElement? Status { get; init; }
}

[JsonSerializable(typeof(PluginFile))]
[JsonSerializable(typeof(PluginRelease))]
[JsonSerializable(typeof(PluginVolume))]
[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
internal sealed partial class PluginVolumeJson : JsonSerializerContext;
