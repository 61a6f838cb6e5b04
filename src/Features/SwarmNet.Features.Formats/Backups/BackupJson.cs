using System.Text.Json.Nodes;

namespace SwarmNet.Features.StackBackups;

// BRIDGE: use FeatureJson.Wire.
internal static class BackupJson
{
    public static T Read<T>(string text) => FeatureJson.Wire.Read<T>(System.Text.Encoding.UTF8.GetBytes(text));

    public static JsonObject Write<T>(T value) => FeatureJson.Wire.ToNode(value).AsObject();
}
