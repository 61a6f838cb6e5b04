using SwarmNet.Features.FileSets;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using Kind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;
using StorageMount = SwarmNet.Protocol.ServiceStorage.Types.Mount;

namespace SwarmNet.Features.Projects;

/// <summary>Reads from a specification where a service keeps its data.</summary>
internal static class ServiceStorages
{
    public static ServiceStorage Of(ServiceSpec spec, bool isJob)
    {
        var container = spec.Task?.Container ?? new();
        var mounts = container.Mounts
            .Where(mount => mount is { Source.Length: > 0, Type: Mount.Types.MountType.Bind or Mount.Types.MountType.Volume });
        var files = FileSetLabel.Of(spec.Annotations, container).Where(entry => entry.Key.StartsWith('/'))
            .Select(entry => new StorageMount { Kind = Kind.Files, Source = entry.Value.Pin, Target = entry.Key });
        return new()
        {
            Name = spec.Annotations.Name,
            Image = ImageParts.Split(container.Image).Name,
            Mounts = { mounts.Select(mount => Of(spec, mount)), files },
            Constraints = { spec.Task?.Placement?.Constraints ?? [] },
            IsJob = isJob,
            IsOfUp = KnownLabels.ProjectGroup.TextIn(spec.Annotations.Labels) is not null,
            IsGlobal = spec.Global is not null || spec.GlobalJob is not null,
            Eth0 = Eth0Role.Of(spec),
        };
    }

    /// <summary>The versions of the writable paths, as the first service that mounts each names them.</summary>
    public static IEnumerable<DeployedPath> WritablePathsOf(string stack, IEnumerable<ServiceSpec> specs) =>
        from set in specs.SelectMany(spec => FileSetLabel.Of(spec.Annotations, spec.Task.Container)).DistinctBy(set => set.Key)
        let path = ProjectVolumeNames.PathOf(stack, set.Key)
        where path is not null
        select new DeployedPath { Path = path, IsWritable = true, Digest = set.Value.Digest, SizeBytes = set.Value.SizeBytes };

    private static StorageMount Of(ServiceSpec spec, Mount mount) => new()
    {
        Kind = KindOf(mount),
        Source = mount.Source.TrimEnd('/'),
        Subpath = mount.VolumeOptions?.Subpath ?? "",
        Target = mount.Target.TrimEnd('/'),
        IsWritable = !mount.Readonly,
        IsScratch = MountRules.Classify(MountRules.OriginOf(spec.Annotations, mount), mount.Target, VolumeContents.Unknown)
            == MountRole.Scratch,
    };

    private static Kind KindOf(Mount mount)
    {
        if (mount.Type == Mount.Types.MountType.Bind)
        {
            return Kind.HostPath;
        }

        var driver = mount.VolumeOptions?.DriverConfig ?? new();
        return driver.Name is "" or "local" && !VolumeUse.PreventCopying(driver.Options) ? Kind.Volume : Kind.OtherVolume;
    }
}
