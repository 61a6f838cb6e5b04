using System.Text.Json.Nodes;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A named volume as a project's files or its deployed services describe it.</summary>
internal sealed record DeclaredVolume(string Name, bool IsExternal, string Driver, Dictionary<string, string> Options)
{
    public bool IsInMemory => Driver is "" or "local" && Options.GetValueOrDefault("type") == "tmpfs";

    /// <summary>Whether it is a folder of a node's own.</summary>
    public bool IsOfNode => Driver is "" or "local" && Options.All(option => option.Key == "size" || option.Value == "");

    /// <summary>The volumes that a service of the files mounts.</summary>
    public static IEnumerable<DeclaredVolume> Of(JsonObject model, string stack, string service) =>
        from mount in model["services"]?[service]?["volumes"] as JsonArray ?? []
        where mount?["type"]?.ToString() == "volume" && mount["source"] is not null
        select Named(model, stack, mount["source"]!.ToString());

    /// <summary>The volumes of a container's specification. An external one lacks the stack's label.</summary>
    public static IEnumerable<DeclaredVolume> Of(Json container) =>
        from mount in container.Items("Mounts")
        where mount.Text("Type") == "volume" && mount.Text("Source").Length > 0
        let driver = mount.At("VolumeOptions", "DriverConfig")
        select new DeclaredVolume(
            mount.Text("Source"), !mount.At("VolumeOptions", "Labels", StackLabels.Namespace).Exists, driver.Text("Name"),
            driver.Properties("Options").ToDictionary(option => option.Name, option => driver.Text("Options", option.Name)));

    public static IEnumerable<DeclaredVolume> All(JsonObject model, string stack) =>
        (model["volumes"] as JsonObject ?? []).Select(entry => Named(model, stack, entry.Key));

    private static DeclaredVolume Named(JsonObject model, string stack, string key)
    {
        var volume = model["volumes"]?[key];
        var isExternal = volume?["external"]?.ToString() is not (null or "false");
        return new(
            volume?["name"]?.ToString() ?? (isExternal ? key : $"{stack}_{key}"), isExternal, $"{volume?["driver"]}",
            (volume?["driver_opts"] as JsonObject ?? []).ToDictionary(option => option.Key, option => $"{option.Value}"));
    }
}
