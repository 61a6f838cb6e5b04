using SwarmNet.Engine.Containers;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>A volume as one container mounts it.</summary>
/// <param name="Container">The container.</param>
/// <param name="Point">The mount.</param>
/// <param name="Engine">Null if the container runs in a Docker Engine, whose images and volume records are out of reach.</param>
internal sealed record ContainerVolume(ContainerRecord Container, MountPoint Point, ContainerEngine? Engine)
{
    /// <summary>Its path in the container, without a slash at the end.</summary>
    public string Target => Point.Destination.TrimEnd('/');

    /// <summary>The container's own mount; null if only its image asks for the volume.</summary>
    public Mount? Asked => Container.Config.Spec.Mounts.FirstOrDefault(mount => mount.Target.TrimEnd('/') == Target);

    public ImageFolder? Image => field ??= Engine is null ? null
        : new(Engine.ImageTreeOf(Container.Id), Container.ImageId, Asked?.VolumeOptions?.Nocopy == true ? null : Target);

    /// <summary>The local volumes that a container can write to.</summary>
    public static IEnumerable<ContainerVolume> AllOf(ContainerRecord container, IOwnedContainers engine) => container.MountPoints
        .Where(point => point is { Type: "volume", IsReadOnly: false, Driver: null or "local" })
        .Select(point => new ContainerVolume(container, point, engine as ContainerEngine));

    /// <summary>A volume that cannot be read counts as data. This blocks.</summary>
    /// <param name="findsCopies">Whether copies of the image's files are told from data.</param>
    /// <param name="isNew">Whether the volume was made for this container.</param>
    public Inspection Inspect(bool findsCopies, bool isNew)
    {
        try
        {
            var below = Container.MountPoints.Select(point => point.Destination).Concat(Container.Config.Files.Keys)
                .Where(path => path.StartsWith(Target + "/", StringComparison.Ordinal));
            return new VolumeInspector(Point.Source, Image)
            {
                FindsCopies = findsCopies,
                MountPoints = [.. below.Select(path => path[Target.Length..])],
                FilledAt = isNew ? Container.Created : DateTimeOffset.MinValue,
            }.Inspect();
        }
        catch (Exception e) when (VolumeInspector.IsUnreadable(e))
        {
            return new(VolumeContents.Data);
        }
    }
}
