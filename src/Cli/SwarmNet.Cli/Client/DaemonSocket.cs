using System.Net.Sockets;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Client;

/// <summary>Connects to an engine's unix socket, which a socket keeper may hold while no daemon runs.</summary>
internal static class DaemonSocket
{
    private const int PauseMs = 200;

    /// <summary>Enough for systemd to start the next daemon, which it does after two seconds.</summary>
    public static TimeSpan RestartTimeout { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Connects once a daemon process has the socket. That daemon may still be starting.</summary>
    /// <exception cref="SocketException">There is none within <paramref name="timeout"/>.</exception>
    public static Socket Connect(string path, TimeSpan timeout)
    {
        var deadline = Environment.TickCount64 + (long)timeout.TotalMilliseconds;
        while (true)
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            try
            {
                socket.Connect(new UnixDomainSocketEndPoint(path));
                if (!OperatingSystem.IsLinux() || !LinuxListener.IsKeeper(socket))
                {
                    return socket;
                }
            }
            catch
            {
                socket.Dispose();
                throw;
            }

            socket.Dispose();
            if (Environment.TickCount64 >= deadline)
            {
                throw new SocketException((int)SocketError.ConnectionRefused);
            }

            Thread.Sleep(PauseMs);
        }
    }

    /// <summary>Returns when the daemon that has the socket now answers a request.</summary>
    /// <exception cref="SocketException">There is none, or it does not answer within <paramref name="timeout"/>.</exception>
    public static void Ping(string path, TimeSpan timeout)
    {
        using var socket = Connect(path, TimeSpan.Zero);
        socket.ReceiveTimeout = (int)timeout.TotalMilliseconds;
        socket.Send("HEAD /_ping HTTP/1.0\r\n\r\n"u8);
        if (socket.Receive(new byte[1024]) == 0)
        {
            throw new SocketException((int)SocketError.ConnectionReset);
        }
    }
}
