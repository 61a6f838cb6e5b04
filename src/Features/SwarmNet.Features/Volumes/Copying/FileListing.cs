using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>
/// The status of a file. Any change of its content or attributes changes <see cref="ChangedNs"/>, which no program can set.
/// </summary>
internal readonly record struct FileStatus(
    int Mode, uint Owner, uint Group, long Size, long ModifiedSeconds, long ChangedNs, (long Device, ulong Inode) Id, long Special,
    long AllocatedBytes, uint Links)
{
    // sys/stat.h
    private const int TypeMask = 0xF000;

    public bool IsFolder => (Mode & TypeMask) == 0x4000;

    public bool IsRegular => (Mode & TypeMask) == 0x8000;

    public bool IsLink => (Mode & TypeMask) == 0xA000;

    public bool IsSocketOrPipe => (Mode & TypeMask) is 0xC000 or 0x1000;

    public int Type => Mode & TypeMask;
}

/// <summary>Lists a tree of files without following links.</summary>
internal static class FileListing
{
    /// <summary>
    /// All entries by their path below the folder, which itself is "/.". With <paramref name="isLive"/>, entries may vanish.
    /// </summary>
    public static Dictionary<string, FileStatus> Of(string folder, bool isLive)
    {
        var entries = new Dictionary<string, FileStatus>(StringComparer.Ordinal)
        {
            ["/."] = StatusOf(folder + "/.") ?? throw Unreadable(folder),
        };
        foreach (var (path, status) in Walk(folder, isLive))
        {
            entries[path] = status;
        }

        return entries;
    }

    /// <summary>The entries below the folder, the shallow ones first. It reads no more than the caller takes.</summary>
    public static IEnumerable<(string Path, FileStatus Status)> Walk(string folder, bool isLive)
    {
        var pending = new Queue<string>([""]);
        while (pending.TryDequeue(out var parent))
        {
            // Looking a name up in its open folder is much faster than following the whole path.
            using var open = TryOpen(folder + parent, isLive);
            foreach (var name in open is null ? [] : FileNodes.List($"/proc/self/fd/{open.Number}"))
            {
                var path = $"{parent}/{name}";
                if ((StatusOf(open!.Number, name) ?? (isLive ? null : throw Unreadable(folder + path))) is not { } status)
                {
                    continue;
                }

                yield return (path, status);
                if (status.IsFolder)
                {
                    pending.Enqueue(path);
                }
            }
        }
    }

    /// <summary>The room that the entries take, with hard links counted once.</summary>
    public static long Bytes(IEnumerable<FileStatus> entries) => entries.DistinctBy(entry => entry.Id).Sum(entry => entry.AllocatedBytes);

    public static FileStatus? StatusOf(string path) => StatusOf(AT_FDCWD, path);

    private static CopyException Unreadable(string path) => new($"{path} is missing or cannot be read.");

    private static unsafe FileStatus? StatusOf(int folder, string path)
    {
        using CString name = new(path);
        statx status;
        if (statx(folder, name, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &status) == 0)
        {
            return StatusOf(status);
        }

        FileNodes.ThrowIfLookupFailed("stat", path);
        return null;
    }

    private static FileStatus StatusOf(in statx status) => new(
        status.stx_mode,
        status.stx_uid,
        status.stx_gid,
        (long)status.stx_size,
        status.stx_mtime.tv_sec,
        (status.stx_ctime.tv_sec * 1_000_000_000) + status.stx_ctime.tv_nsec,
        (((long)status.stx_dev_major << 32) | status.stx_dev_minor, status.stx_ino),
        ((long)status.stx_rdev_major << 32) | status.stx_rdev_minor,
        (long)status.stx_blocks * 512,
        status.stx_nlink);

    private static FileDescriptor? TryOpen(string folder, bool isLive)
    {
        try
        {
            return FileDescriptor.Open(folder, O_RDONLY | O_DIRECTORY);
        }
        catch (LinuxException e) when (isLive && e.Errno is Errno.ENOENT or Errno.ENOTDIR)
        {
            return null;
        }
    }
}
