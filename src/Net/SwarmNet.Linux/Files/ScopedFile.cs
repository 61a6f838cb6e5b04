using System.ComponentModel;
using System.Text;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// A file, folder, link or device that is held by a descriptor: everything asked of it and done to it concerns this very one, whatever has its name by now.
/// Errors are <see cref="LinuxException"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public sealed unsafe class ScopedFile : IDisposable
{
    private const int MaxAttributeBytes = 64 << 10; // linux/limits.h
    private readonly FileDescriptor _node;

    /// <summary>Takes over a descriptor, which may be one that only names it (O_PATH).</summary>
    public ScopedFile(FileDescriptor node)
    {
        _node = node;
        using CString empty = new("");
        statx status;
        if (statx(node.Number, empty, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &status) != 0)
        {
            var errno = LinuxException.LastErrno;
            node.Dispose();
            throw new LinuxException("statx", errno);
        }

        Status = status;
    }

    /// <summary>As it was when this was opened.</summary>
    public statx Status { get; }

    /// <summary>Whether it is a folder.</summary>
    public bool IsFolder => S_ISDIR(Status.stx_mode);

    /// <summary>Whether it is a symbolic link.</summary>
    public bool IsLink => S_ISLNK(Status.stx_mode);

    /// <summary>Whether something is mounted here.</summary>
    public bool IsMountPoint => (Status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;

    /// <summary>What makes it the same file under two names.</summary>
    public (uint Major, uint Minor, ulong Inode) Identity => (Status.stx_dev_major, Status.stx_dev_minor, Status.stx_ino);

    /// <summary>A path to it for calls that follow links. For a folder's entries, a name can be added: the call must not follow that.</summary>
    public string Path => $"/proc/self/fd/{_node.Number}";

    /// <summary>Makes a tree of a folder, whose root this is then.</summary>
    public ScopedTree ToTree() => new(FileDescriptor.Open(Path, O_PATH | O_DIRECTORY));

    /// <summary>What a symbolic link says.</summary>
    public string ReadLink()
    {
        const int MaxPath = 4096;
        using CString empty = new("");
        var text = stackalloc byte[MaxPath];
        var length = (int)readlinkat(_node.Number, empty, text, MaxPath);
        return length >= 0 ? PathEncoding.GetString(new ReadOnlySpan<byte>(text, length))
            : throw new LinuxException("readlinkat", LinuxException.LastErrno);
    }

    /// <summary>Names in the folder, in order and in <see cref="PathEncoding"/>.</summary>
    public IReadOnlyList<string> List() => FileNodes.List(Path);

    /// <summary>Extended attributes (xattr(7)); of links none.</summary>
    public IReadOnlyDictionary<string, byte[]> ReadAttributes()
    {
        var attributes = new Dictionary<string, byte[]>();
        var buffer = new byte[MaxAttributeBytes];
        using CString path = new(Path);
        fixed (byte* at = buffer)
        {
            var length = IsLink ? 0 : (int)listxattr(path, at, MaxAttributeBytes);
            foreach (var name in length <= 0 ? []
                : PathEncoding.GetString(buffer.AsSpan(0, length)).Split('\0', StringSplitOptions.RemoveEmptyEntries))
            {
                using CString key = new(name);
                if ((int)getxattr(path, key, at, MaxAttributeBytes) is >= 0 and var size)
                {
                    attributes[name] = buffer[..size];
                }
            }
        }

        return attributes;
    }

    /// <summary>Sets owner, then permissions, which a change of owner takes some of; a link has only an owner.</summary>
    public void SetOwner(uint uid, uint gid, mode_t mode)
    {
        using CString empty = new("");
        Check(fchownat(_node.Number, empty, uid, gid, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW), "fchownat");
        if (!IsLink)
        {
            FileNodes.ChangeMode(Path, mode);
        }
    }

    /// <summary>Sets the times of last access and change.</summary>
    public void SetTimes(DateTimeOffset time)
    {
        using CString empty = new("");
        var times = stackalloc timespec[2];
        times[0] = times[1] = FileNodes.ToTimespec(time);
        Check(utimensat(_node.Number, empty, times, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW), "utimensat");
    }

    /// <summary>Makes or replaces an extended attribute.</summary>
    public void SetAttribute(string name, ReadOnlySpan<byte> value)
    {
        using CString path = new(Path);
        using CString key = new(name);
        fixed (byte* at = value)
        {
            Check(setxattr(path, key, at, (nuint)value.Length, 0), $"set {name}");
        }
    }

    /// <inheritdoc />
    public void Dispose() => _node.Dispose();

    private static void Check(int result, string call)
    {
        if (result != 0)
        {
            LinuxException.ThrowLast(call);
        }
    }
}
