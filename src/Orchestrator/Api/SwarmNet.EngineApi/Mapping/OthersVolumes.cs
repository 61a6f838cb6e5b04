using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;
using MountType = SwarmNet.Protocol.Mount.Types.MountType;

namespace SwarmNet.EngineApi.Mapping;

/// <summary><c>--volumes-from CONTAINER[:ro]</c>: what another container has mounted, at the same places.</summary>
internal static class OthersVolumes
{
    /// <summary>Adds them, but where the container has a mount of its own.</summary>
    /// <param name="spec">The container that is to be made.</param>
    /// <param name="texts"><c>CONTAINER</c>, <c>CONTAINER:ro</c> or <c>CONTAINER:rw</c>.</param>
    /// <param name="find">Finds a container by its name or id, or throws.</param>
    /// <exception cref="ConversionException">Another mode.</exception>
    public static void Add(ContainerSpec spec, IEnumerable<string> texts, Func<string, ContainerRecord> find)
    {
        foreach (var text in texts)
        {
            var (name, mode) = text.Split(':', 2) is [var before, var after] ? (before, after) : (text, "rw");
            if (mode is not ("ro" or "rw"))
            {
                throw new ConversionException($"invalid mode in --volumes-from {text}: it is ro or rw");
            }

            foreach (var mount in find(name).MountPoints.Where(m => m.Type is "bind" or "volume" && !spec.Mounts.Any(own => own.Target.TrimEnd('/') == m.Destination.TrimEnd('/'))))
            {
                spec.Mounts.Add(new Mount
                {
                    Type = mount.Volume.Length > 0 ? MountType.Volume : MountType.Bind,
                    Source = mount.Volume.Length > 0 ? mount.Volume : mount.Source,
                    Target = mount.Destination,
                    BindOptions = mount.Type != "bind" || mount.Propagation.Length == 0 ? null
                        : new() { Propagation = Enum.Parse<Mount.Types.BindOptions.Types.MountPropagation>(mount.Propagation, ignoreCase: true) },
                    Readonly = mode == "ro" || mount.IsReadOnly,
                });
            }
        }
    }
}
