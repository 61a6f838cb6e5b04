using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A new container's mounts, from all four fields that ask for some. The checks and their texts are Docker's.</summary>
internal static class ContainerMountsJson
{
    public static List<Mount> Read(GoObject config, GoObject host)
    {
        List<Mount> mounts = [.. host.Strings("Binds").Select(BindText.Parse), .. host.Objects("Mounts", "Mount").Select(ReadMount)];
        foreach (var (target, options) in host.Map("Tmpfs"))
        {
            var parts = options.Split(',', StringSplitOptions.RemoveEmptyEntries).Where(o => o != "rw").Select(o => o.Split('=', 2));
            mounts.Add(new Mount
            {
                Type = MountType.Tmpfs,
                Target = TargetProblem(target) is { } problem ? throw new ConversionException(problem) : target,
                TmpfsOptions = new Mount.Types.TmpfsOptions { Options = TmpfsMountOptions.Write([.. parts]) },
            });
        }

        if (mounts.GroupBy(m => m.Target.TrimEnd('/')).FirstOrDefault(g => g.Count() > 1) is { } twice)
        {
            throw new ConversionException($"Duplicate mount point: {twice.Key}");
        }

        // Clients also name what they bind among the volumes, which asks for no volume of its own. "-v data" means /data.
        var anonymous = (config.Object("Volumes", "Volumes")?.Names() ?? []).Select(path => path.StartsWith('/') ? path : "/" + path)
            .ExceptBy(mounts.Select(m => m.Target.TrimEnd('/')), t => t.TrimEnd('/'));
        return [.. anonymous.Select(target => new Mount { Type = MountType.Volume, Target = target }), .. mounts];
    }

    private static Mount ReadMount(GoObject body)
    {
        var type = body.String("Type");
        var mount = type is "bind" or "volume" or "tmpfs" ? MountJson.Read(body) : null;
        var subpath = mount?.VolumeOptions?.Subpath ?? "";
        var problem = mount is null ? "mount type unknown" : TargetProblem(mount.Target) ?? mount switch
        {
            { Type: MountType.Bind, Source: "" } => "field Source must not be empty",
            { Type: MountType.Tmpfs, Source: not "" } => "field Source must not be specified",
            { Type: not MountType.Bind, BindOptions: not null } => "field BindOptions must not be specified",
            { Type: not MountType.Volume, VolumeOptions: not null } => "field VolumeOptions must not be specified",
            { Type: MountType.Bind } when !mount.Source.StartsWith('/') => TargetProblem(mount.Source),
            { BindOptions: { ReadonlyNonrecursive: true, ReadonlyForceRecursive: true } } =>
                "mount options conflict: ReadOnlyNonRecursive && ReadOnlyForceRecursive",
            { Source: "" } when subpath.Length > 0 => "must not set Subpath when using anonymous volumes",
            _ when subpath.Length > 0 && !IsLocal(subpath) => "subpath must be a relative path within the volume",
            _ => null,
        };
        return problem is null ? mount! : throw new ConversionException($"invalid mount config for type \"{type}\": {problem}");
    }

    private static bool IsLocal(string path) =>
        !path.Contains('\0', StringComparison.Ordinal)
            && Path.GetFullPath(path + "/", "/volume").StartsWith("/volume/", StringComparison.Ordinal);

    private static string? TargetProblem(string path) => path.Length == 0 ? "field Target must not be empty"
        : !path.StartsWith('/') || path.Contains('\0', StringComparison.Ordinal)
            ? $"invalid mount path: '{path}' mount path must be absolute"
        : Path.GetFullPath(path) == "/" ? "invalid specification: destination can't be '/'" : null;
}
