using System.Runtime.InteropServices;
using SwarmNet.Linux;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers.Shim;

/// <summary>
/// Carries a container's output into files and its clients' input to it, until it has ended and all that it wrote is there. No client and no daemon can hold its output up;
/// input that it does not read holds up who sends it.
/// </summary>
internal sealed unsafe class ShimPump(
    int process, int output, int error, int input, int control, int outputFile, int errorFile, bool isTerminal, ShimDeadlines deadlines)
{
    /// <summary>Set on an output file that has missed something. Changing a mode needs no room on the disk.</summary>
    public const UnixFileMode GapMark = UnixFileMode.StickyBit;

    private const int ChunkBytes = 64 << 10;
    private const int CollectAfterMilliseconds = 500;
    private const int MaxClients = 32;
    private const int FirstClient = 5;
    private const byte EndOfFileKey = 4; // Ctrl-D

    private readonly byte* _chunk = (byte*)NativeMemory.Alloc(ChunkBytes);
    private readonly byte* _unread = (byte*)NativeMemory.Alloc(ShimControl.MaxPacketBytes);
    private readonly pollfd* _polls = (pollfd*)NativeMemory.AllocZeroed(FirstClient + MaxClients, (nuint)sizeof(pollfd));
    private int _clients;
    private int _input = input;
    private int _unreadStart;
    private int _unreadBytes;

    public void Run()
    {
        foreach (var fd in (ReadOnlySpan<int>)[output, error, _input])
        {
            if (fd >= 0)
            {
                _ = fcntl(fd, F_SETFL, fcntl(fd, F_GETFL, 0) | O_NONBLOCK);
            }
        }

        _polls[0] = new pollfd { fd = process, events = POLLIN };
        _polls[1] = new pollfd { fd = output, events = POLLIN };
        _polls[2] = new pollfd { fd = error, events = POLLIN };
        _polls[3] = new pollfd { fd = control, events = POLLIN };
        long? collectAt = Environment.TickCount64 + CollectAfterMilliseconds;
        while (true)
        {
            if (Environment.TickCount64 >= collectAt)
            {
                // What the start has left behind would stay for as long as the container runs. It waits, so that it does not
                // delay the starts beside this one.
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                collectAt = null;
            }

            // Only while something waits for it.
            _polls[4] = new pollfd { fd = _unreadBytes > 0 ? _input : -1, events = POLLOUT };
            var wait = deadlines.Enforce(process);
            wait = collectAt is null || wait is >= 0 and < CollectAfterMilliseconds ? wait : CollectAfterMilliseconds;
            if (poll_with_errno(_polls, (uint)(FirstClient + _clients), wait) < 0)
            {
                continue;
            }

            var hasEnded = _polls[0].revents != 0;
            var hasCopied = Copy(1, outputFile) | Copy(2, errorFile);
            if (hasEnded && !hasCopied)
            {
                // All that it wrote was in the pipes when it ended.
                return;
            }

            ServeClients();
        }
    }

    /// <summary>Copies what is there, at most a chunk; true when something was.</summary>
    private bool Copy(int index, int file)
    {
        ref var from = ref _polls[index];
        if (from.fd < 0)
        {
            return false;
        }

        var count = (int)read(from.fd, _chunk, ChunkBytes);
        if (count > 0)
        {
            Write(file, count);
            return true;
        }

        // A terminal that no process has any more says EIO.
        if (count == 0 || LinuxException.LastErrno is not (Errno.EAGAIN or Errno.EINTR))
        {
            from.fd = -1;
        }

        return false;
    }

    /// <summary>What the disk has no room for is lost: a container does not stand still for its log.</summary>
    private void Write(int file, int count)
    {
        for (var done = 0; done < count;)
        {
            var written = (int)write(file, _chunk + done, count - done);
            if (written > 0)
            {
                done += written;
            }
            else if (LinuxException.LastErrno == Errno.EFBIG)
            {
                // As long as a file can be (16 TiB on ext4), and read long ago.
                _ = ftruncate(file, 0);
            }
            else if (LinuxException.LastErrno != Errno.EINTR)
            {
                _ = fchmod(file, (mode_t)(ShimRun.OutputMode | (uint)GapMark));
                return;
            }
        }
    }

    private void ServeClients()
    {
        if (_polls[4].revents != 0)
        {
            GiveUnread();
        }

        for (var i = _clients - 1; i >= 0; i--)
        {
            ref var client = ref _polls[FirstClient + i];
            if (client.revents != 0 && !Serve(ref client))
            {
                deadlines.Leave(client.fd);
                _ = close(client.fd);
                client = _polls[FirstClient + --_clients];
            }
        }

        if (_polls[3].revents != 0 && _clients < MaxClients && accept4(control, null, null, SOCK_CLOEXEC | SOCK_NONBLOCK) is >= 0 and var fd)
        {
            _polls[FirstClient + _clients++] = new pollfd { fd = fd, events = POLLIN };
        }

        // More clients wait until others have left.
        _polls[3].fd = _clients < MaxClients ? control : -1;
    }

    /// <summary>Takes a client's packet; false when the client has left.</summary>
    private bool Serve(ref pollfd client)
    {
        var count = (int)recv(client.fd, _chunk, ShimControl.MaxPacketBytes, MSG_PEEK);
        if (count <= 0)
        {
            return false;
        }

        if (_chunk[0] is ShimControl.Input or ShimControl.EndOfInput && _unreadBytes > 0)
        {
            // Not before the container has read what came earlier; a negative number is one that poll(2) passes over.
            client.fd = ~client.fd;
            return true;
        }

        count = (int)recv(client.fd, _chunk, ShimControl.MaxPacketBytes, 0);
        switch (_chunk[0])
        {
            case ShimControl.Input:
                new ReadOnlySpan<byte>(_chunk + 1, count - 1).CopyTo(new Span<byte>(_unread, ShimControl.MaxPacketBytes));
                (_unreadStart, _unreadBytes) = (0, count - 1);
                GiveUnread();
                break;
            case ShimControl.EndOfInput when isTerminal:
                (_unreadStart, _unreadBytes, _unread[0]) = (0, 1, EndOfFileKey);
                GiveUnread();
                break;
            case ShimControl.EndOfInput when _input >= 0:
                _ = close(_input);
                _input = -1;
                break;
            case ShimControl.Resize when isTerminal && count >= 5:
                winsize size = new() { ws_row = *(ushort*)(_chunk + 1), ws_col = *(ushort*)(_chunk + 3) };
                _ = ioctl(output, (int)TIOCSWINSZ, &size);
                break;
            case ShimControl.KillAt or ShimControl.FreezeUntil when count > sizeof(long):
                deadlines.Serve(client.fd, _chunk[0], BitConverter.ToInt64(new ReadOnlySpan<byte>(_chunk + 1, sizeof(long))));
                break;
        }

        return true;
    }

    private void GiveUnread()
    {
        while (_unreadBytes > 0)
        {
            var written = _input < 0 ? -1 : (int)write(_input, _unread + _unreadStart, _unreadBytes);
            if (written <= 0)
            {
                if (_input >= 0 && LinuxException.LastErrno is Errno.EAGAIN or Errno.EINTR)
                {
                    return;
                }

                // It has closed its end: nobody will ever read this.
                written = _unreadBytes;
            }

            (_unreadStart, _unreadBytes) = (_unreadStart + written, _unreadBytes - written);
        }

        for (var i = 0; i < _clients; i++)
        {
            ref var client = ref _polls[FirstClient + i];
            client.fd = client.fd < 0 ? ~client.fd : client.fd;
        }
    }
}
