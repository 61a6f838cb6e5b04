using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;

namespace SwarmNet.Raft;

/// <summary>Chooses the file system for this operating system, and reads its errors, whose numbers the runtime puts into HResult.</summary>
internal static class HostSystem
{
    // winerror.h, as HRESULTs
    private const int ERROR_SHARING_VIOLATION = unchecked((int)0x80070020);
    private const int ERROR_HANDLE_DISK_FULL = unchecked((int)0x80070027);
    private const int ERROR_DISK_FULL = unchecked((int)0x80070070);

    // errno.h of Linux, and of macOS and the BSDs
    private const int ENOSPC = 28;

    /// <summary>Whether Tmds.LibC has this system's calls.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool HasLinuxCalls => OperatingSystem.IsLinux()
        && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64 or Architecture.Arm;

    /// <summary>It flushes by fsync(2) on Linux, F_FULLFSYNC on macOS and FlushFileBuffers on Windows.</summary>
    public static IFileSystem Files { get; } = FilesWith(static file => DiskSync.Flush(file, "the file"));

    private static int EAGAIN => OperatingSystem.IsLinux() ? 11 : 35;

    private static int EDQUOT => OperatingSystem.IsLinux() ? 122 : 69;

    public static IFileSystem FilesWith(Action<SafeFileHandle> flush)
    {
        if (HasLinuxCalls)
        {
            return new LinuxFileSystem(flush);
        }

        return OperatingSystem.IsWindows() ? new WindowsFileSystem(flush) : new PortableFileSystem(flush);
    }

    public static bool IsDiskFull(IOException error) =>
        error.HResult is ENOSPC or ERROR_DISK_FULL or ERROR_HANDLE_DISK_FULL || error.HResult == EDQUOT;

    /// <summary>Whether somebody else has opened the file without sharing it.</summary>
    public static bool IsLocked(IOException error) => error.HResult == ERROR_SHARING_VIOLATION || error.HResult == EAGAIN;
}
