using System.ComponentModel;
using System.Runtime.InteropServices;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>Files with holes: ranges that read as zeros and take no room on the disk.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public static unsafe class SparseFile
{
    /// <summary>Frees the disk blocks of a range, in bytes; the file keeps its size. False where the file system cannot.</summary>
    public static bool TryPunchHole(SafeHandle file, long offset, long length)
    {
        using BorrowedFd fd = new(file);
        return fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, length) == 0;
    }

    /// <summary>Where data goes on at or behind <paramref name="offset"/>; null when only a hole follows. A file system that knows no holes has data everywhere.</summary>
    public static long? FindData(SafeHandle file, long offset)
    {
        using BorrowedFd fd = new(file);
        long data = lseek(fd, offset, SEEK_DATA);
        return data >= 0 ? data : LinuxException.LastErrno == Errno.ENXIO ? null : offset;
    }

    /// <summary>The file's length, and how much of it takes room on the disk, in bytes.</summary>
    public static (long Length, long Allocated) Measure(SafeHandle file)
    {
        using BorrowedFd fd = new(file);
        stat status;
        if (fstat(fd, &status) != 0)
        {
            LinuxException.ThrowLast("fstat");
        }

        // stat(2): st_blocks counts 512 bytes, whatever the file system's own blocks are.
        return (status.st_size, status.st_blocks * 512);
    }
}
