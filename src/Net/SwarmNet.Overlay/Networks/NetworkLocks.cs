using System.Diagnostics;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using Tmds.Linux;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// How the objects that have one network open know of each other, in any process. They are file locks on the namespace itself, so they
/// need no file and end with their process. Not thread-safe; its owner locks.
/// </summary>
/// <remarks>
/// A flock(2) makes the objects take turns. A namespace opens for reading only, so the other facts are read locks of an open file
/// description, which others can test for (fcntl(2)): byte 0 means that the network is open, and byte N that the fast path runs with the
/// endpoint map whose id is N.
/// </remarks>
internal sealed partial class NetworkLocks(NetworkNamespace ns) : IDisposable
{
    // sys/file.h and fcntl.h
    private const int LOCK_EX = 2, LOCK_NB = 4, LOCK_UN = 8;
    private const int F_OFD_GETLK = 36, F_OFD_SETLK = 37;
    private const short F_RDLCK = 0, F_WRLCK = 1, F_UNLCK = 2;

    private const long OpenByte = 0, FirstMapByte = 1, ToTheEnd = 0;

    private static readonly TimeSpan _turnTimeout = TimeSpan.FromMinutes(1);

    // A description of its own: the namespace's descriptor is public, and may be duplicated.
    private readonly FileDescriptor _file = FileDescriptor.Open($"/proc/self/fd/{ns.Descriptor.Number}", LibC.O_RDONLY);

    /// <summary>Whether another object has the network open.</summary>
    public bool IsOpenElsewhere => Control(F_OFD_GETLK, F_WRLCK, OpenByte, 1).Type != F_UNLCK;

    /// <summary>The id of the endpoint map of the other object that runs the fast path; null when none does.</summary>
    public int? OtherFastPath =>
        Control(F_OFD_GETLK, F_WRLCK, FirstMapByte, ToTheEnd) is { Type: not F_UNLCK } held ? (int)held.Start : null;

    /// <summary>Waits until no other object works on the network. Turns do not nest.</summary>
    /// <exception cref="OverlayException">Another one does not end its turn.</exception>
    public Turn TakeTurn()
    {
        using BorrowedFd fd = new(_file);
        for (long start = Stopwatch.GetTimestamp(); flock(fd, LOCK_EX | LOCK_NB) != 0; Thread.Sleep(1))
        {
            if (LinuxException.LastErrno is var errno and not (Errno.EAGAIN or Errno.EINTR))
            {
                throw new LinuxException($"lock {ns.Path}", errno);
            }

            if (Stopwatch.GetElapsedTime(start) > _turnTimeout)
            {
                throw new OverlayException($"Another process has held the network at {ns.Path} locked for a minute; lslocks names it.");
            }
        }

        return new Turn(this);
    }

    public void DeclareOpen() => Control(F_OFD_SETLK, F_RDLCK, OpenByte, 1);

    public void ClaimFastPath(int mapId) => Control(F_OFD_SETLK, F_RDLCK, mapId, 1);

    public void ReleaseFastPath() => Control(F_OFD_SETLK, F_UNLCK, FirstMapByte, ToTheEnd);

    public void Dispose()
    {
        if (!_file.IsClosed)
        {
            // Closing is not enough while a child between fork and exec has a copy of the descriptor.
            Control(F_OFD_SETLK, F_UNLCK, OpenByte, ToTheEnd);
            _file.Dispose();
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(int fd, int operation);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(int fd, int command, ref ByteRange range);

    private ByteRange Control(int command, short type, long start, long length)
    {
        using BorrowedFd fd = new(_file);
        var range = new ByteRange { Type = type, Start = start, Length = length };
        return fcntl(fd, command, ref range) == 0 ? range : throw new LinuxException($"lock {ns.Path}", LinuxException.LastErrno);
    }

    internal readonly ref struct Turn(NetworkLocks locks)
    {
        public void Dispose() => _ = flock(locks._file.Number, LOCK_UN);
    }

    /// <summary><c>struct flock64</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct ByteRange
    {
        public short Type;
        public short Whence;
        public long Start;
        public long Length;
        public int ProcessId;
    }
}
