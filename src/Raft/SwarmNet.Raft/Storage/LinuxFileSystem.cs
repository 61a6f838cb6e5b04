using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Raft;

/// <summary>Linux's file system, which can also reserve space.</summary>
[SupportedOSPlatform("linux")]
internal sealed class LinuxFileSystem(Action<SafeFileHandle> flush) : PortableFileSystem(flush)
{
    public override void SyncFolder(string path)
    {
        try
        {
            DurableFile.SyncFolder(path);
        }
        catch (LinuxException e)
        {
            throw new RaftStorageException(e.Message, path, e);
        }
    }

    /// <summary>Reads from the disk, so that recovery never builds on a write that is only in the page cache.</summary>
    public override byte[] Read(string path)
    {
        using (SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite))
        {
            DiskSync.FlushAndEvict(file, path);
        }

        return base.Read(path);
    }

    protected override void Reserve(SafeFileHandle handle, long lengthBytes)
    {
        using BorrowedFd file = new(handle);
        if (fallocate(file, FALLOC_FL_KEEP_SIZE, 0, lengthBytes) != 0 && LinuxException.LastErrno is Errno.ENOSPC or Errno.EDQUOT)
        {
            LinuxException.ThrowLast($"reserve {lengthBytes} bytes");
        }
    }
}
