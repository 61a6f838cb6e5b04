using System.Text.Json.Nodes;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Specs;

/// <summary>The value of a container's <c>--device</c>, as the API takes it.</summary>
internal static class DeviceParser
{
    public static JsonObject Parse(string text)
    {
        var (source, target, mode) = HostDevice.Parse(text);
        return new JsonObject { ["PathOnHost"] = source, ["PathInContainer"] = target, ["CgroupPermissions"] = mode };
    }
}
