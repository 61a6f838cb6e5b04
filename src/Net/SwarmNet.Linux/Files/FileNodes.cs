using Microsoft.Win32.SafeHandles;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// File operations that the framework lacks: devices, pipes, owners, attributes, and names that are not UTF-8 (<see cref="PathEncoding"/>).
/// No last link is followed; errors are <see cref="LinuxException"/>.
/// </summary>
[SupportedOSPlatform("linux")]
public static unsafe class FileNodes
{
    // linux/limits.h XATTR_LIST_MAX
    private const int MaxAttributeListBytes = 64 << 10;

    /// <summary>mknod(2).</summary>
    /// <param name="path">Where nothing is yet.</param>
    /// <param name="typeAndMode"><c>S_IF*</c> and permissions, of which the process's umask takes some away.</param>
    /// <param name="device">Of a device: <see cref="makedev"/>.</param>
    public static void Make(string path, mode_t typeAndMode, ulong device = 0)
    {
        using CString name = new(path);
        Check(mknod(name, typeAndMode, device), "mknod", path);
    }

    /// <summary>What is at a path; null when nothing is, or its folder cannot be searched.</summary>
    /// <exception cref="LinuxException">The file system has failed, so it is unknown what is there.</exception>
    public static statx? TryGetStatus(string path)
    {
        using CString name = new(path);
        statx status;
        if (statx(AT_FDCWD, name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &status) == 0)
        {
            return status;
        }

        ThrowIfLookupFailed("stat", path);
        return null;
    }

    /// <summary>Whether a path is a directory, or a link to one.</summary>
    public static bool IsDirectory(string path) => TryGetStatus(path + "/") is not null;

    /// <summary>Creates a directory and its missing parents with mode 0755, less the umask. It may exist already.</summary>
    public static void CreateDirectory(string path)
    {
        if (IsDirectory(path))
        {
            return;
        }

        if (Path.GetDirectoryName(path) is { Length: > 0 } parent)
        {
            CreateDirectory(parent);
        }

        using CString name = new(path);
        if (mkdir(name, 0x1ED) != 0 && LinuxException.LastErrno is var errno && !IsDirectory(path))
        {
            throw new LinuxException($"mkdir {path}", errno);
        }
    }

    /// <summary>The names in a directory, in ordinal order. A link to a directory is followed.</summary>
    public static IReadOnlyList<string> List(string path)
    {
        using var directory = FileDescriptor.Open(path, O_RDONLY | O_DIRECTORY);
        var reader = new FolderReader(directory, stackalloc byte[8 << 10]);
        var names = new List<string>();
        while (reader.TryRead(out var name))
        {
            names.Add(PathEncoding.GetString(name[..^1]));
        }

        names.Sort(StringComparer.Ordinal);
        return reader.Error is Errno.None or Errno.ENOENT ? names : throw new LinuxException($"list {path}", reader.Error);
    }

    /// <summary>Creates a file with mode 0600 where nothing is yet, for writing without a buffer.</summary>
    public static FileStream Create(string path) => Open(path, O_WRONLY | O_CREAT | O_EXCL, FileAccess.Write);

    /// <summary>Opens a file for reading without a buffer.</summary>
    public static FileStream OpenRead(string path) => Open(path, O_RDONLY | O_NOFOLLOW, FileAccess.Read);

    /// <summary>The target of a symbolic link; null when there is no link.</summary>
    public static string? TryReadLink(string path)
    {
        const int MaxPath = 4096;
        using CString name = new(path);
        byte* text = stackalloc byte[MaxPath];
        int length = (int)readlinkat(AT_FDCWD, name, text, MaxPath);
        if (length >= 0)
        {
            return PathEncoding.GetString(new ReadOnlySpan<byte>(text, length));
        }

        ThrowIfLookupFailed("readlink", path);
        return null;
    }

    /// <summary>Throws the last error, unless it only says that the path leads this process to no such thing.</summary>
    internal static void ThrowIfLookupFailed(string call, string path)
    {
        var errno = LinuxException.LastErrno;
        var isAbsent = errno is Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP or Errno.ENAMETOOLONG or Errno.EINVAL or Errno.ESRCH;
        var isHidden = errno is Errno.EACCES or Errno.EPERM;
        if (!isAbsent && !isHidden)
        {
            throw new LinuxException($"{call} {path}", errno);
        }
    }

    /// <summary>lchown(2).</summary>
    public static void ChangeOwner(string path, uint uid, uint gid)
    {
        using CString name = new(path);
        Check(lchown(name, uid, gid), "lchown", path);
    }

    /// <summary>chmod(2), which does follow links. <paramref name="mode"/> may hold set-id and sticky bits.</summary>
    public static void ChangeMode(string path, mode_t mode)
    {
        using CString name = new(path);
        Check(chmod(name, mode), "chmod", path);
    }

    /// <summary>Sets the times of last access and of last change.</summary>
    public static void ChangeTimes(string path, DateTimeOffset time)
    {
        using CString name = new(path);
        timespec value = ToTimespec(time);
        timespec* times = stackalloc[] { value, value };
        Check(utimensat(AT_FDCWD, name, times, AT_SYMLINK_NOFOLLOW), "utimensat", path);
    }

    /// <summary>Gives the file at <paramref name="existing"/> another name.</summary>
    public static void Link(string existing, string path)
    {
        using CString from = new(existing);
        using CString to = new(path);
        Check(link(from, to), "link", path);
    }

    /// <summary>Makes a symbolic link that says <paramref name="target"/>, whatever that may mean.</summary>
    public static void LinkSymbolically(string target, string path)
    {
        using CString text = new(target);
        using CString name = new(path);
        Check(symlink(text, name), "symlink", path);
    }

    /// <summary>The names of the extended attributes (xattr(7)); none when the file system knows none.</summary>
    public static IReadOnlyList<string> ListAttributes(string path)
    {
        using CString name = new(path);
        if ((int)llistxattr(name, null, 0) <= 0)
        {
            return [];
        }

        byte[] names = new byte[MaxAttributeListBytes];
        fixed (byte* at = names)
        {
            int length = (int)llistxattr(name, at, (nuint)names.Length);
            return length <= 0 ? [] : PathEncoding.GetString(names.AsSpan(0, length)).Split('\0', StringSplitOptions.RemoveEmptyEntries);
        }
    }

    /// <summary>The value of an extended attribute; null when the file has none, or the file system knows none.</summary>
    public static byte[]? TryGetAttribute(string path, string attribute)
    {
        using CString name = new(path);
        using CString key = new(attribute);
        int length = (int)lgetxattr(name, key, null, 0);
        byte[] value = new byte[Math.Max(length, 1)];
        fixed (byte* at = value)
        {
            length = length <= 0 ? length : (int)lgetxattr(name, key, at, (nuint)value.Length);
            return length < 0 ? null : value[..length];
        }
    }

    /// <summary>Makes or replaces an extended attribute.</summary>
    public static void SetAttribute(string path, string attribute, ReadOnlySpan<byte> value)
    {
        using CString name = new(path);
        using CString key = new(attribute);
        fixed (byte* at = value)
        {
            Check(lsetxattr(name, key, at, (nuint)value.Length, 0), $"set {attribute} of", path);
        }
    }

    internal static timespec ToTimespec(DateTimeOffset time)
    {
        (long seconds, long ticks) = Math.DivRem(time.UtcTicks - DateTimeOffset.UnixEpoch.Ticks, TimeSpan.TicksPerSecond);
        return ticks < 0
            ? new timespec { tv_sec = seconds - 1, tv_nsec = (int)(ticks + TimeSpan.TicksPerSecond) * 100 }
            : new timespec { tv_sec = seconds, tv_nsec = (int)ticks * 100 };
    }

    /// <summary>Renames over what is there. Unlike the runtime's call, it takes names that are not UTF-8.</summary>
    internal static void Rename(string path, string target)
    {
        using CString from = new(path), to = new(target);
        Check(renameat(AT_FDCWD, from, AT_FDCWD, to), "rename", target);
    }

    private static FileStream Open(string path, int flags, FileAccess access)
    {
        using CString name = new(path);
        int fd = open(name, flags | O_CLOEXEC, S_IRUSR | S_IWUSR);
        Check(Math.Min(fd, 0), "open", path);
        return new FileStream(new SafeFileHandle(fd, ownsHandle: true), access, bufferSize: 0);
    }

    private static void Check(int result, string call, string path)
    {
        if (result != 0)
        {
            LinuxException.ThrowLast($"{call} {path}");
        }
    }
}
