using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.Manager.Control;

/// <summary>What mounts must be for a node to make them as they are asked for.</summary>
internal static class MountValidator
{
    public static void Check(IEnumerable<Mount> mounts)
    {
        HashSet<string> targets = new(StringComparer.Ordinal);
        foreach (var mount in mounts)
        {
            if (!targets.Add(mount.Target))
            {
                throw Refuse.Invalid($"ContainerSpec: duplicate mount point: {mount.Target}");
            }

            if (Mistake(mount) is { } mistake)
            {
                throw Refuse.Invalid($"ContainerSpec: mount {mount.Target}: {mistake}");
            }
        }
    }

    private static string? Mistake(Mount mount)
    {
        var type = mount.Type.ToString().ToLowerInvariant();
        try
        {
            _ = TmpfsMountOptions.Parse(mount.TmpfsOptions?.Options ?? "");
            if (mount.VolumeOptions?.DriverConfig is { Name: "" or "local" } local)
            {
                _ = LocalVolumeOptions.Parse(local.Options);
            }
        }
        catch (FormatException e)
        {
            return e.Message;
        }

        return mount switch
        {
            { Type: MountType.Cluster } => PluginRefusals.ClusterVolumes,
            { Type: MountType.Npipe } => "named pipes are for Windows containers, and nodes run Linux ones",
            { BindOptions: not null, Type: not MountType.Bind } => $"BindOptions cannot be given for the type {type}",
            { VolumeOptions: not null, Type: not MountType.Volume } => $"VolumeOptions cannot be given for the type {type}",
            { TmpfsOptions: not null, Type: not MountType.Tmpfs } => $"TmpfsOptions cannot be given for the type {type}",
            { TmpfsOptions.SizeBytes: < 0 } => "the size of a tmpfs cannot be negative",
            { BindOptions: { ReadonlyNonrecursive: true, ReadonlyForceRecursive: true } } => "ReadOnlyNonRecursive and ReadOnlyForceRecursive exclude each other",
            { BindOptions: { ReadonlyNonrecursive: true } or { ReadonlyForceRecursive: true }, Readonly: false } =>
                "ReadOnlyNonRecursive and ReadOnlyForceRecursive are for read-only mounts: set ReadOnly too",
            { VolumeOptions.Subpath: { Length: > 0 } path } when path.StartsWith('/') || path.Split('/').Contains("..") || path.Any(char.IsControl) =>
                "the subpath must be a relative path within the volume",
            _ => null,
        };
    }
}
