using System.ComponentModel;
using System.Net.Sockets;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>What waits in a socket.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[SupportedOSPlatform("linux")]
public static class SocketQueue
{
    /// <summary>Whether something that was sent is still on its way (SIOCOUTQ, unix(7)): of a unix socket what the other side has not read.</summary>
    /// <exception cref="LinuxException">It is no socket, or closed.</exception>
    public static unsafe bool HasUnread(Socket socket)
    {
        int bytes;
        if (ioctl((int)socket.Handle, (int)TIOCOUTQ, &bytes) != 0)
        {
            LinuxException.ThrowLast("ask for what a socket has not sent");
        }

        return bytes > 0;
    }
}
