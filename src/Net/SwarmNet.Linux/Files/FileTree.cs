using System.Buffers.Text;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// Removes files that somebody else made and may have made to be a nuisance: folders nested deeper than any path can say (<c>PATH_MAX</c>), names that are
/// no text, links to elsewhere. Works by descriptors and bytes, so it touches nothing outside.
/// </summary>
[SupportedOSPlatform("linux")]
public static unsafe class FileTree
{
    private const int BufferBytes = 8 << 10;

    // How deep Btrfs subvolumes or quota projects may be nested. Each takes a stack frame.
    private const int MaxBoundaries = 8;

    private static int FolderFlags => O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

    /// <summary>
    /// Removes the file, link or folder at <paramref name="path"/> with all that is in it; absence is not an error. The folders above must be the caller's
    /// own. Throws <see cref="LinuxException"/> for something that cannot be removed, when everything else is gone.
    /// </summary>
    public static void Remove(string path)
    {
        using CString name = new(path);
        if (unlink(name) == 0 || LinuxException.LastErrno == Errno.ENOENT)
        {
            return;
        }

        if (LinuxException.LastErrno is not (Errno.EISDIR or Errno.EPERM))
        {
            LinuxException.ThrowLast($"unlink {path}");
        }

        using (var folder = FileDescriptor.Open(path, FolderFlags))
        {
            if (Empty(folder, MaxBoundaries) is not Errno.None and var stuck)
            {
                throw new LinuxException($"remove what is in {path}", stuck);
            }
        }

        if (rmdir(name) != 0)
        {
            LinuxException.ThrowLast($"rmdir {path}");
        }
    }

    /// <summary>
    /// A folder in <paramref name="top"/> that holds folders with something in them hands them up, where their turn comes: however deep they are, two
    /// descriptors do, and each folder moves once.
    /// </summary>
    private static Errno Empty(FileDescriptor top, int boundaries)
    {
        long moved = 0;
        var stuck = Errno.None;
        bool isChanged;
        Span<byte> buffer = stackalloc byte[BufferBytes];
        do
        {
            (isChanged, stuck) = (false, Errno.None);
            var names = new FolderReader(top, buffer);
            while (names.TryRead(out var name))
            {
                var errno = Remove(top, name);
                if (errno == Errno.ENOTEMPTY)
                {
                    errno = HandUp(top, name, boundaries, ref moved);
                    errno = errno == Errno.None ? Remove(top, name) : errno;
                }

                isChanged |= errno == Errno.None;
                stuck = errno == Errno.None ? stuck : errno;
            }
        }
        while (isChanged);

        return stuck;
    }

    private static Errno HandUp(FileDescriptor top, ReadOnlySpan<byte> name, int boundaries, ref long moved)
    {
        using var folder = Open(top, name);
        if (folder.IsInvalid)
        {
            return LinuxException.LastErrno;
        }

        var stuck = Errno.None;
        Span<byte> buffer = stackalloc byte[BufferBytes];
        var names = new FolderReader(folder, buffer);
        while (names.TryRead(out var inner))
        {
            var errno = Remove(folder, inner);
            errno = errno == Errno.ENOTEMPTY ? Move(folder, inner, top, ref moved) : errno;
            stuck = errno == Errno.None ? stuck : errno;
        }

        // Nothing can be renamed out of a subvolume or a project, so that is emptied on its own. A mount point never gets here.
        return stuck == Errno.EXDEV && boundaries > 0 ? Empty(folder, boundaries - 1) : stuck;
    }

    /// <summary>Gives the folder a name in <paramref name="top"/> that nothing has which could not be replaced.</summary>
    private static Errno Move(FileDescriptor folder, ReadOnlySpan<byte> name, FileDescriptor top, ref long moved)
    {
        Span<byte> fresh = stackalloc byte[24];
        fixed (byte* from = name, to = fresh)
        {
            while (true)
            {
                Utf8Formatter.TryFormat(++moved, fresh, out var length);
                fresh[length] = 0;
                if (renameat(folder.Number, from, top.Number, to) == 0)
                {
                    return Errno.None;
                }

                if (LinuxException.LastErrno is not (Errno.ENOTEMPTY or Errno.EEXIST or Errno.ENOTDIR))
                {
                    return LinuxException.LastErrno;
                }
            }
        }
    }

    /// <summary>ENOTEMPTY for a folder that is not empty, None for what is gone.</summary>
    private static Errno Remove(FileDescriptor folder, ReadOnlySpan<byte> name)
    {
        fixed (byte* at = name)
        {
            var isRemoved = unlinkat(folder.Number, at, 0) == 0;
            if (!isRemoved && LinuxException.LastErrno == Errno.EISDIR)
            {
                isRemoved = unlinkat(folder.Number, at, AT_REMOVEDIR) == 0;
            }

            return isRemoved ? Errno.None : LinuxException.LastErrno switch
            {
                Errno.ENOENT => Errno.None,
                Errno.EEXIST => Errno.ENOTEMPTY,
                var errno => errno,
            };
        }
    }

    private static FileDescriptor Open(FileDescriptor parent, ReadOnlySpan<byte> name)
    {
        fixed (byte* at = name)
        {
            return new FileDescriptor(openat(parent.Number, at, FolderFlags, 0));
        }
    }
}
