using System.Runtime.InteropServices;
using Tmds.Linux;

namespace SwarmNet.Linux;

/// <summary>An exclusive flock(2) on a folder, held until it is disposed.</summary>
internal sealed partial class FolderLock : IDisposable
{
    // sys/file.h
    private const int LOCK_EX = 2;
    private const int LOCK_NB = 4;
    private const int LOCK_UN = 8;

    private readonly FileDescriptor _folder;

    /// <summary>Without <paramref name="waits"/>, a lock that somebody else holds is the error EAGAIN.</summary>
    public FolderLock(string path, bool waits = true)
    {
        _folder = FileDescriptor.Open(path, LibC.O_RDONLY | LibC.O_DIRECTORY);
        while (flock(_folder.Number, waits ? LOCK_EX : LOCK_EX | LOCK_NB) != 0)
        {
            if (LinuxException.LastErrno is var errno and not Errno.EINTR)
            {
                _folder.Dispose();
                throw new LinuxException($"lock {path}", errno);
            }
        }
    }

    public void Dispose()
    {
        // Closing is not enough while a child between fork and exec has a copy of the descriptor.
        _ = flock(_folder.Number, LOCK_UN);
        _folder.Dispose();
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(int fd, int operation);
}
