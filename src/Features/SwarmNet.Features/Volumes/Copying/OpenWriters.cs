using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>
/// The files that this host's processes have open for writing. The kernel sets a change time when a write begins, so on a slow disk such
/// a file can change long after that time. Files are known by their inode numbers alone, which a Btrfs snapshot keeps. Mistaking one for
/// another only costs a comparison.
/// </summary>
internal sealed class OpenWriters
{
    // linux/fcntl.h: AT_STATX_DONT_SYNC. A file server that does not answer must not hold up the search.
    private const int DontSync = 0x4000;
    private const string FlagsField = "flags:";

    // Without a limit, every freeze would read all idle tables that a database keeps open.
    private static readonly TimeSpan s_longestWrite = TimeSpan.FromMinutes(10);

    private readonly long _endedNs = (DateTime.UtcNow - s_longestWrite - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
    private readonly HashSet<ulong> _all = [];
    private readonly HashSet<ulong> _direct = [];

    public static OpenWriters Find()
    {
        var writers = new OpenWriters();
        foreach (var process in FileNodes.List("/proc").Where(name => name.All(char.IsAsciiDigit)))
        {
            foreach (var descriptor in DescriptorsOf(process))
            {
                writers.Add(process, descriptor);
            }
        }

        return writers;
    }

    /// <summary>Whether a write to the file may have been under way during the search.</summary>
    public bool MayWrite(FileStatus file) => file.ChangedNs > _endedNs && _all.Contains(file.Id.Inode);

    /// <summary>As <see cref="MayWrite"/> for <c>O_DIRECT</c>. No reader can wait for the end of such a write.</summary>
    public bool MayWriteDirectly(FileStatus file) => MayWrite(file) && _direct.Contains(file.Id.Inode);

    private static List<string> DescriptorsOf(string process)
    {
        try
        {
            return [.. FileNodes.List($"/proc/{process}/fd")];
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ESRCH or Errno.EACCES or Errno.EPERM)
        {
            // It has ended, or is more privileged than this daemon and so none of its containers.
            return [];
        }
    }

    /// <summary>Null if the descriptor has been closed meanwhile.</summary>
    private static int? FlagsOf(string process, string descriptor)
    {
        try
        {
            var line = File.ReadLines($"/proc/{process}/fdinfo/{descriptor}")
                .FirstOrDefault(one => one.StartsWith(FlagsField, StringComparison.Ordinal));
            return line is null ? null : Convert.ToInt32(line[FlagsField.Length..].Trim(), 8);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private unsafe void Add(string process, string descriptor)
    {
        using CString path = new($"/proc/{process}/fd/{descriptor}");
        Tmds.Linux.statx status;

        // The link's permissions are the descriptor's access mode (proc(5)), and cost much less to read than its flags.
        if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_MODE, &status) != 0 || (status.stx_mode & S_IWUSR) == 0)
        {
            return;
        }

        if (statx(AT_FDCWD, path, DontSync, STATX_TYPE | STATX_INO, &status) != 0 || !S_ISREG(status.stx_mode))
        {
            return;
        }

        if (FlagsOf(process, descriptor) is not { } flags || (flags & (O_WRONLY | O_RDWR)) == 0)
        {
            return;
        }

        _all.Add(status.stx_ino);
        if ((flags & O_DIRECT) != 0)
        {
            _direct.Add(status.stx_ino);
        }
    }
}
