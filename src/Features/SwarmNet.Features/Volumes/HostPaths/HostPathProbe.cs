using SwarmNet.Features.FileSets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.HostPaths;

/// <summary>Asks the kernel what a path of this host is.</summary>
internal static class HostPathProbe
{
    /// <summary>Whether it is a socket, a device, a link to a system's path, or on shared storage. It blocks on a dead share.</summary>
    public static bool IsExempt(string path)
    {
        var real = Resolve(path);
        var kind = FileNodes.TryGetStatus(real)?.stx_mode & S_IFMT;
        return kind == S_IFSOCK || kind == S_IFCHR || kind == S_IFBLK || HostPathRules.IsOfSystem(real) || IsOnSharedStorage(real);
    }

    /// <summary>Judges by the table of mounts alone, so it follows no link and never blocks.</summary>
    public static bool IsOnSharedStorage(string path) => IsOnSharedStorage(path, MountTable.List());

    public static bool IsOnSharedStorage(string path, IEnumerable<MountInfo> mounts) =>
        mounts.Reverse().Where(mount => mount.MountPoint == "/" || FileManifests.IsWithin(path, mount.MountPoint))
            .MaxBy(mount => mount.MountPoint.Length) is { } own && SharedFileSystems.Includes(own.FileSystemType);

    /// <summary>The path without links. A part that does not exist yet stays as it is.</summary>
    private static string Resolve(string path)
    {
        if (!Path.Exists(path))
        {
            return Path.Join(Resolve(Path.GetDirectoryName(path)!), Path.GetFileName(path));
        }

        using var opened = FileDescriptor.Open(path, O_PATH);
        return FileNodes.TryReadLink($"/proc/self/fd/{opened.Number}") ?? path;
    }
}
