using System.Runtime.Versioning;
using SwarmNet.Linux;

namespace SwarmNet.Portable;

/// <summary>Finds the containers of this machine that use a folder.</summary>
[SupportedOSPlatform("linux")]
internal static class LinuxMounts
{
    /// <summary>
    /// A process that has a writable mount of the path, or of a part of it or a folder above it, which this process lacks. That finds
    /// the containers of any engine. The root of a file system is left out, because services with a namespace of their own mount it.
    /// </summary>
    public static string? WriterOf(string path)
    {
        var ours = MountTable.List();
        var own = ours.Reverse().Where(mount => IsWithin(path, mount.MountPoint)).MaxBy(mount => mount.MountPoint.Length)!;
        var inside = Path.GetFullPath(Path.Join(own.Root, path[own.MountPoint.Length..]));
        var shared = ours.Select(mount => (mount.Root, mount.MountPoint)).ToHashSet();
        return Directory.EnumerateDirectories("/proc").Select(Path.GetFileName).Where(name => name!.All(char.IsAsciiDigit))
            .FirstOrDefault(pid => MountsOf(pid!).Any(mount => (mount.Source, mount.FileSystemType) == (own.Source, own.FileSystemType)
                && mount.Options.Split(',').Contains("rw") && !shared.Contains((mount.Root, mount.MountPoint))
                && (IsWithin(mount.Root, inside) || (IsWithin(inside, mount.Root) && IsContainerMount(mount, own)))));
    }

    /// <summary>A sandbox binds a folder onto itself, and a container binds it elsewhere.</summary>
    private static bool IsContainerMount(MountInfo mount, MountInfo own) => mount.Root != own.Root && IsWithin(mount.Root, own.Root)
        && mount.MountPoint != Path.GetFullPath(Path.Join(own.MountPoint, mount.Root[own.Root.Length..]));

    private static bool IsWithin(string path, string folder) => $"{path}/".StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);

    private static IEnumerable<MountInfo> MountsOf(string pid)
    {
        try
        {
            return File.ReadAllLines($"/proc/{pid}/mountinfo").Select(line => MountInfo.TryParse(line, out var mount) ? mount : null)
                .OfType<MountInfo>();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // It has exited.
            return [];
        }
    }
}
