using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Projects;

/// <summary>What a host has at a path.</summary>
internal enum HostPathKind
{
    Missing,

    /// <summary>A socket, pipe or device.</summary>
    Special,

    /// <summary>A file without content, or a folder without entries.</summary>
    Empty,

    Filled,
}

internal static class HostPaths
{
    /// <summary>Follows links, as a bind mount does.</summary>
    /// <exception cref="IOException">The path cannot be looked at.</exception>
    public static HostPathKind KindOf(string path)
    {
        try
        {
            using var file = new ScopedFile(FileDescriptor.Open(path, O_PATH));
            if (!file.IsFolder && !S_ISREG(file.Status.stx_mode))
            {
                return HostPathKind.Special;
            }

            var isEmpty = file.IsFolder ? !Directory.EnumerateFileSystemEntries(file.Path).Any() : file.Status.stx_size == 0;
            return isEmpty ? HostPathKind.Empty : HostPathKind.Filled;
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ENOTDIR)
        {
            return HostPathKind.Missing;
        }
    }
}
