using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.EngineApi.Mapping;

/// <summary><c>--volumes-from CONTAINER[:ro]</c>: what another container has mounted, at the same places.</summary>
internal static class OthersVolumes
{
    /// <summary>
    /// As in Docker, binds and mounts win over borrowed volumes, a later source over an earlier one, and both over <c>-v PATH</c>.
    /// </summary>
    /// <param name="config">The container that is to be made.</param>
    /// <param name="body">The request.</param>
    /// <param name="find">Finds a container by its name or id, or throws.</param>
    /// <exception cref="ConversionException">A mode other than <c>ro</c> and <c>rw</c>.</exception>
    public static ContainerConfig Add(ContainerConfig config, GoObject body, Func<string, ContainerRecord> find)
    {
        if (config.Host.VolumesFrom.Count == 0)
        {
            return config;
        }

        Dictionary<string, (Mount Mount, bool IsAnonymous)> borrowed = [];
        foreach (var text in config.Host.VolumesFrom)
        {
            var (name, mode) = text.Split(':', 2) is [var before, var after] ? (before, after) : (text, "rw");
            var other = mode is "ro" or "rw" ? find(name)
                : throw new ConversionException($"invalid mode: {mode}: give --volumes-from {name}:ro or {name}:rw");
            foreach (var point in other.MountPoints.Where(point => point.Type is "bind" or "volume"))
            {
                borrowed[ContainerJson.CleanPath(point.Destination)] = Borrow(other, point, mode == "ro");
            }
        }

        foreach (var own in ContainerMountsJson.Read(GoObject.Empty, body.Object("HostConfig", "HostConfig") ?? GoObject.Empty))
        {
            borrowed.Remove(ContainerJson.CleanPath(own.Target));
        }

        var spec = config.Spec.Clone();
        spec.Mounts.Clear();
        spec.Mounts.Add(config.Spec.Mounts.Where(own => !borrowed.ContainsKey(ContainerJson.CleanPath(own.Target))));
        spec.Mounts.Add(borrowed.Values.Select(one => one.Mount));
        List<string> anonymous = [.. borrowed.Values.Where(one => one.IsAnonymous).Select(one => one.Mount.Source)];
        return config with { Spec = spec, Host = config.Host with { BorrowedVolumes = anonymous } };
    }

    private static (Mount Mount, bool IsAnonymous) Borrow(ContainerRecord other, MountPoint point, bool isReadOnly)
    {
        var asked = other.Config.Spec.Mounts.FirstOrDefault(mount => mount.Target == point.Destination);
        var isVolume = point.Volume.Length > 0;
        var borrowed = new Mount
        {
            Type = isVolume ? MountType.Volume : MountType.Bind,
            Source = isVolume ? point.Volume : point.Source,
            Target = point.Destination,
            VolumeOptions = isVolume ? new() { Nocopy = true, Subpath = asked?.VolumeOptions?.Subpath ?? "" } : null,
            BindOptions = isVolume || point.Propagation.Length == 0 ? null
                : new() { Propagation = Enum.Parse<Mount.Types.BindOptions.Types.MountPropagation>(point.Propagation, ignoreCase: true) },
            Readonly = isReadOnly || point.IsReadOnly,
        };
        return (borrowed, isVolume && (asked is not { Source.Length: > 0 } || other.Config.Host.BorrowedVolumes.Contains(point.Volume)));
    }
}
