using Docker.DotNet.Models;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A named volume as a project's files or its deployed services describe it.</summary>
internal sealed record DeclaredVolume(string Name, bool IsExternal, string Driver, Dictionary<string, string> Options)
{
    public bool IsInMemory => Driver is "" or "local" && Options.GetValueOrDefault("type") == "tmpfs";

    /// <summary>Whether it is a folder of a node's own.</summary>
    public bool IsOfNode => Driver is "" or "local" && Options.All(option => option.Key == "size" || option.Value == "");

    /// <summary>The volumes that a service of the files mounts.</summary>
    public static IEnumerable<DeclaredVolume> Of(ProjectModel model, string stack, string service) =>
        from mount in model.Services.GetValueOrDefault(service)?.Volumes ?? []
        where mount is { Type: "volume", Source: not null }
        select Named(model, stack, mount.Source!);

    /// <summary>The volumes of a container's specification. An external one lacks the stack's label.</summary>
    public static IEnumerable<DeclaredVolume> Of(ContainerSpec container) =>
        from mount in container.Mounts ?? []
        where mount is { Type: "volume", Source.Length: > 0 }
        let driver = mount.VolumeOptions?.DriverConfig
        select new DeclaredVolume(
            mount.Source!, mount.VolumeOptions?.Labels.Has(StackLabels.Namespace) != true, driver?.Name ?? "",
            driver?.Options?.ToDictionary() ?? []);

    public static IEnumerable<DeclaredVolume> All(ProjectModel model, string stack) =>
        model.Volumes.Keys.Select(key => Named(model, stack, key));

    private static DeclaredVolume Named(ProjectModel model, string stack, string key)
    {
        var volume = model.Volumes.GetValueOrDefault(key);
        var isExternal = volume?.External == true;
        return new(
            volume?.Name ?? (isExternal ? key : $"{stack}_{key}"), isExternal, volume?.Driver ?? "",
            volume?.DriverOpts?.ToDictionary(option => option.Key, option => option.Value ?? "") ?? []);
    }
}
