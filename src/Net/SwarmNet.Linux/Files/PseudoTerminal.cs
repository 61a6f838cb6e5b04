using System.ComponentModel;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>The other side of a program's terminal (pty(7)): what is written here it reads as if somebody typed it, and what it shows is read here.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public sealed class PseudoTerminal : IDisposable
{
    private readonly SafeFileHandle _master;

    /// <summary>Takes the descriptor over.</summary>
    public PseudoTerminal(FileDescriptor master)
    {
        _master = new SafeFileHandle(master.Release(), ownsHandle: true);
        Stream = new FileStream(_master, FileAccess.ReadWrite, bufferSize: 0);
    }

    /// <summary>One may read while another writes. When no program has the terminal any more reading throws <see cref="IOException"/> (EIO).</summary>
    public Stream Stream { get; }

    /// <summary>Receives the terminal that somebody sends over a connected unix socket (SCM_RIGHTS, unix(7)). Throws <see cref="LinuxException"/>.</summary>
    public static PseudoTerminal Receive(Socket connection) => new(ReceiveMaster((int)connection.Handle));

    /// <summary>As <see cref="Receive"/>, of a socket's descriptor: the terminal's.</summary>
    public static unsafe FileDescriptor ReceiveMaster(int connection)
    {
        const int ControlBytes = 64; // a header and one descriptor need 24
        byte* data = stackalloc byte[4096]; // its name comes with it
        byte* control = stackalloc byte[ControlBytes];
        iovec vector = new() { iov_base = data, iov_len = 4096 };
        msghdr message = new() { msg_iov = &vector, msg_iovlen = 1, msg_control = control, msg_controllen = ControlBytes };
        if (recvmsg(connection, &message, MSG_CMSG_CLOEXEC) < 0)
        {
            LinuxException.ThrowLast("receive a terminal");
        }

        cmsghdr* header = CMSG_FIRSTHDR(&message);
        return header != null && header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_RIGHTS
            ? new FileDescriptor(*(int*)CMSG_DATA(header))
            : throw new LinuxException("receive a terminal", Errno.EBADF);
    }

    /// <summary>Sets the size in characters, of which programs are told by SIGWINCH. Throws <see cref="LinuxException"/>.</summary>
    public unsafe void Resize(ushort rows, ushort columns)
    {
        winsize size = new() { ws_row = rows, ws_col = columns };
        if (ioctl((int)_master.DangerousGetHandle(), (int)TIOCSWINSZ, &size) != 0)
        {
            LinuxException.ThrowLast("resize a terminal");
        }
    }

    /// <inheritdoc />
    public void Dispose() => Stream.Dispose();
}
