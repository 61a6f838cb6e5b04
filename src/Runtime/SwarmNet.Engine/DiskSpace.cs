using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Engine;

/// <summary>The room on a file system. One that allocates inodes on demand, such as btrfs, reports a total of 0 inodes.</summary>
/// <param name="TotalBytes">Its size.</param>
/// <param name="FreeBytes">What root can still use.</param>
/// <param name="AvailableBytes">What other users can still use.</param>
/// <param name="TotalInodes">How many files it can hold.</param>
/// <param name="FreeInodes">How many more files it can hold.</param>
public readonly record struct DiskSpace(long TotalBytes, long FreeBytes, long AvailableBytes, long TotalInodes, long FreeInodes)
{
    /// <summary>The usage of bytes or of inodes, whichever is higher.</summary>
    public double UsedPercent => Math.Max(Percent(AvailableBytes, TotalBytes), Percent(FreeInodes, TotalInodes));

    /// <summary>Measures the file system of a folder (statvfs(3)).</summary>
    /// <exception cref="IOException">It cannot be measured.</exception>
    public static unsafe DiskSpace Of(string folder)
    {
        statvfs disk;
        using CString path = new(folder);
        if (LibC.statvfs(path, &disk) != 0)
        {
            throw new IOException($"cannot measure the disk of {folder}: {LinuxException.LastErrno}");
        }

        var block = (long)(ulong)disk.f_frsize;
        return new(
            block * (long)(ulong)disk.f_blocks, block * (long)(ulong)disk.f_bfree, block * (long)(ulong)disk.f_bavail,
            (long)(ulong)disk.f_files, (long)(ulong)disk.f_ffree);
    }

    private static double Percent(long free, long total) => total > 0 ? 100 - (100.0 * free / total) : 0;
}
