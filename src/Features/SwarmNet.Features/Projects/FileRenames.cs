using System.Runtime.InteropServices;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Projects;

/// <summary>Renames that destroy nothing (renameat2(2)). On a file system without its flags, each takes several steps.</summary>
internal static unsafe partial class FileRenames
{
    // linux/fs.h
    private const uint NoReplace = 1;
    private const uint Swap = 2;

    /// <summary>False if something is at the target.</summary>
    public static bool TryMove(string from, string to)
    {
        var errno = Rename(from, to, NoReplace);
        if (errno == Errno.EINVAL)
        {
            errno = FileNodes.TryGetStatus(to) is null ? Rename(from, to, 0) : Errno.EEXIST;
        }

        return errno is null or Errno.EEXIST ? errno is null : throw Failure(to, errno.Value);
    }

    public static void Move(string from, string to)
    {
        if (!TryMove(from, to))
        {
            throw Failure(to, Errno.EEXIST);
        }
    }

    /// <summary>Gives each name the other's file. Neither is a folder, and nobody else writes beside <paramref name="own"/>.</summary>
    public static void Exchange(string own, string shared)
    {
        var errno = Rename(own, shared, Swap);
        if (errno == Errno.EINVAL)
        {
            FileNodes.Link(shared, own + ".old");
            errno = Rename(own, shared, 0) ?? Rename(own + ".old", own, 0);
        }

        if (errno is { } failure)
        {
            throw Failure(shared, failure);
        }
    }

    private static LinuxException Failure(string to, Errno errno) => new($"rename to {Path.GetFileName(to)}", errno);

    private static Errno? Rename(string from, string to, uint flags)
    {
        using CString source = new(from);
        using CString target = new(to);
        return RenameAt2(AT_FDCWD, source, AT_FDCWD, target, flags) == 0 ? null : LinuxException.LastErrno;
    }

    [LibraryImport("libc", EntryPoint = "renameat2", SetLastError = true)]
    private static partial int RenameAt2(int oldFolder, byte* oldPath, int newFolder, byte* newPath, uint flags);
}
