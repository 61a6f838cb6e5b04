using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace SwarmNet.Raft;

/// <summary>Opens a folder so that it can be flushed, for which .NET has no call.</summary>
internal static partial class FolderHandle
{
    // fcntl.h of Linux, macOS and the BSDs
    private const int O_RDONLY = 0;

    // winbase.h
    private const FileOptions FILE_FLAG_BACKUP_SEMANTICS = (FileOptions)0x02000000;

    public static SafeFileHandle Open(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            // FlushFileBuffers needs write access. etcd opens its folders in the same way.
            FileShare all = FileShare.ReadWrite | FileShare.Delete;
            return File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, all, FILE_FLAG_BACKUP_SEMANTICS);
        }

        int descriptor = OpenDescriptor(path, O_RDONLY);
        return descriptor >= 0 ? new(descriptor, ownsHandle: true) : throw new IOException(Marshal.GetLastPInvokeErrorMessage());
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int OpenDescriptor(string path, int flags);
}
