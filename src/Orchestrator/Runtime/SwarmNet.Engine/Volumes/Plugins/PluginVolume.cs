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
    IReadOnlyDictionary<string, string> Options, string ContainerId);

[JsonSerializable(typeof(PluginVolume))]
[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
internal sealed partial class PluginVolumeJson : JsonSerializerContext;
