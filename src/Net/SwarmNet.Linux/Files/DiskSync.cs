using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace SwarmNet.Linux;

/// <summary>
/// Syncs an open file or folder on any system. On Unix, .NET's own calls return normally when fsync(2) fails, so the build refuses them
/// elsewhere. After a failure, write the data again or give the file up: the kernel reports an error once, and drops the data.
/// </summary>
internal static partial class DiskSync
{
    // errno.h of Linux, macOS and the BSDs
    private const int EINTR = 4;
    private const int EBADF = 9;
    private const int ENODEV = 19;
    private const int EINVAL = 22;
    private const int ENOTTY = 25;

    // fcntl.h of macOS
    private const int F_FULLFSYNC = 51;

    // fcntl.h of Linux
    private const int POSIX_FADV_DONTNEED = 4;
    private const uint SYNC_FILE_RANGE_WRITE = 2;

    private static int ENOTSUP => OperatingSystem.IsLinux() ? 95 : 45;

    /// <summary>Writes the stream's buffer, and syncs its file.</summary>
    public static void Flush(FileStream file)
    {
        file.Flush();
        Flush(file.SafeFileHandle, file.Name);
    }

    /// <summary>Returns when the file is on disk, or if it cannot be synced by its nature, as a pipe cannot.</summary>
    /// <exception cref="IOException">The sync failed. Its HResult is the system's error number.</exception>
    public static void Flush(SafeFileHandle file, string name)
    {
        if (OperatingSystem.IsWindows())
        {
            RandomAccess.FlushToDisk(file);
        }
        else if (ErrnoOfFlush(file) is not 0 and var errno)
        {
            throw new IOException($"Syncing {name} to disk failed: {Marshal.GetPInvokeErrorMessage(errno)}.", errno);
        }
    }

    /// <summary>Syncs on Unix, and returns the error number, or 0. EROFS counts, because ext4 reports an aborted journal by it.</summary>
    public static int ErrnoOfFlush(SafeHandle file)
    {
        int errno;
        do
        {
            errno = FlushOnce(file);
        }
        while (errno == EINTR);

        return IsUnsupported(errno) ? 0 : errno;
    }

    /// <summary>
    /// Syncs a file and drops it from Linux's page cache, so that the next read shows what the disk has. After a failed sync, the cache
    /// still shows the lost data, also to a restarted process.
    /// </summary>
    public static void FlushAndEvict(SafeFileHandle file, string name)
    {
        Flush(file, name);
        if (OperatingSystem.IsLinux())
        {
            _ = Advise(file, offset: 0, length: 0, POSIX_FADV_DONTNEED);
        }
    }

    /// <summary>Has Linux begin to write what a later sync would wait for. An error is left for that sync to report.</summary>
    public static void StartWriting(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = SyncRange(file, offset: 0, length: 0, SYNC_FILE_RANGE_WRITE);
        }
    }

    private static int FlushOnce(SafeHandle file)
    {
        // On macOS, fsync leaves the data in the drive's cache. It is the fallback for pipes and file systems without F_FULLFSYNC.
        if (OperatingSystem.IsMacOS())
        {
            var errno = ErrnoOf(Control(file, F_FULLFSYNC));
            if (!IsUnsupported(errno) && errno is not (EBADF or ENODEV or ENOTTY))
            {
                return errno;
            }
        }

        return ErrnoOf(Sync(file));
    }

    private static int ErrnoOf(int result) => result < 0 ? Marshal.GetLastPInvokeError() : 0;

    private static bool IsUnsupported(int errno) => errno == EINVAL || errno == ENOTSUP;

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(SafeHandle file);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeHandle file, int command);

    [LibraryImport("libc", EntryPoint = "sync_file_range")]
    private static partial int SyncRange(SafeHandle file, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeHandle file, nint offset, nint length, int advice);
}
