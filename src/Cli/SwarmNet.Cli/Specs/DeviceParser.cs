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

    public static bool IsPath(string text) => !HostDevice.IsCdiName(text);

    /// <summary>The request for the devices that have CDI names; empty when there are none.</summary>
    public static JsonArray Requests(IEnumerable<string> devices) =>
        devices.Where(HostDevice.IsCdiName).Select(name => (JsonNode)name).ToArray() is [_, ..] names
            ? new JsonArray(new JsonObject { ["Driver"] = "cdi", ["DeviceIDs"] = new JsonArray(names) })
            : [];
}
