using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>What a bind mount's propagation needs of the host's mount (mount_namespaces(7)).</summary>
internal static class MountPropagation
{
    public static bool IsShared(string propagation) => propagation is "shared" or "rshared";

    public static bool IsSlave(string propagation) => propagation is "slave" or "rslave";

    /// <summary>Whether a bind of this path can receive the mounts that are made below it later.</summary>
    public static bool CanReceive(string path) => MountOf(path).Propagation.Split(' ')
        .Any(tag => tag.StartsWith("shared:", StringComparison.Ordinal) || tag.StartsWith("master:", StringComparison.Ordinal));

    /// <exception cref="ContainerException">The host's mount does not propagate as the bind needs.</exception>
    public static void Check(MountPoint bind)
    {
        var needed = IsShared(bind.Propagation) && !MountOf(bind.Source).Propagation.Contains("shared:", StringComparison.Ordinal)
            ? "shared"
            : IsSlave(bind.Propagation) && !CanReceive(bind.Source) ? "shared or slave" : null;
        if (needed is not null)
        {
            var place = MountOf(bind.Source).MountPoint;
            throw new ContainerException(
                $"path {bind.Source} is mounted on {place} but it is not a {needed} mount: run \"mount --make-rshared {place}\"");
        }
    }

    /// <summary>The host's mount that a path lies on.</summary>
    public static MountInfo MountOf(string path)
    {
        using var file = Path.Exists(path) ? FileDescriptor.Open(path, Tmds.Linux.LibC.O_PATH)
            : throw new ContainerException($"invalid mount config for type \"bind\": bind source path does not exist: {path}");
        var id = File.ReadLines($"/proc/self/fdinfo/{file.Number}").First(line => line.StartsWith("mnt_id:", StringComparison.Ordinal));
        var mounts = MountTable.List();

        // Under chroot(2) the mount of the root is not listed.
        return mounts.FirstOrDefault(mount => id == $"mnt_id:\t{mount.Id}") ?? mounts[0] with { MountPoint = "/", Propagation = "" };
    }
}
