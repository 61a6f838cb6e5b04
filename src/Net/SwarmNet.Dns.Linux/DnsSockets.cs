using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Dns.Linux;

/// <summary>A bound UDP socket and a TCP listener. They keep their namespace alive, and may be passed to another process: what arrives meanwhile waits in them.</summary>
/// <param name="udp">Non-blocking; owned from now on.</param>
/// <param name="tcp">Likewise.</param>
public sealed unsafe class DnsSockets(FileDescriptor udp, FileDescriptor tcp) : IDisposable
{
    /// <summary>The kernel doubles it, and charges a waiting question about 800 bytes.</summary>
    private const int ReceiveBufferBytes = 4 << 20;

    /// <summary>The datagram socket.</summary>
    public FileDescriptor Udp { get; } = udp;

    /// <summary>The listener.</summary>
    public FileDescriptor Tcp { get; } = tcp;

    /// <summary>Where the first is bound.</summary>
    public IPEndPoint UdpEndPoint { get; } = NameOf(udp);

    /// <summary>Where the second is.</summary>
    public IPEndPoint TcpEndPoint { get; } = NameOf(tcp);

    /// <summary>Binds both.</summary>
    /// <param name="ns">Null for the process's own; need not stay open.</param>
    /// <param name="endPoint">IPv4 or IPv6. Port 0 chooses one for each.</param>
    /// <exception cref="LinuxException">The address is in use, not the namespace's, or not permitted.</exception>
    public static DnsSockets Open(NetworkNamespace? ns, IPEndPoint endPoint)
    {
        var udp = Bind(ns, SOCK_DGRAM, endPoint);
        try
        {
            return new(udp, Bind(ns, SOCK_STREAM, endPoint));
        }
        catch
        {
            udp.Dispose();
            throw;
        }
    }

    /// <summary>Closes this process's descriptors.</summary>
    public void Dispose()
    {
        Udp.Dispose();
        Tcp.Dispose();
    }

    internal static DnsPeer PeerOf(ReadOnlySpan<byte> name) => DnsPeer.From(name, name.Length == sizeof(sockaddr_in) ? AddressFamily.InterNetwork : AddressFamily.InterNetworkV6);

    private static FileDescriptor Bind(NetworkNamespace? ns, int type, IPEndPoint endPoint)
    {
        int domain = endPoint.AddressFamily == AddressFamily.InterNetwork ? AF_INET : AF_INET6;
        var socket = ns?.OpenSocket(domain, type | SOCK_NONBLOCK, 0) ?? FileDescriptor.OpenSocket(domain, type | SOCK_NONBLOCK, 0);

        // Only root may go beyond net.core.rmem_max.
        _ = type == SOCK_STREAM ? Set(SO_REUSEADDR, 1) : Set(SO_RCVBUFFORCE, ReceiveBufferBytes) || Set(SO_RCVBUF, ReceiveBufferBytes);
        if (type == SOCK_DGRAM && (endPoint.Address.Equals(IPAddress.Any) || endPoint.Address.Equals(IPAddress.IPv6Any)))
        {
            // So that an answer leaves from the address that was asked.
            int on = 1;
            var (level, option) = domain == AF_INET ? (IPPROTO_IP, IP_PKTINFO) : (IPPROTO_IPV6, IPV6_RECVPKTINFO);
            _ = setsockopt(socket.Number, level, option, &on, sizeof(int));
        }

        var address = endPoint.Serialize();
        fixed (byte* name = address.Buffer.Span)
        {
            if (bind(socket.Number, (sockaddr*)name, address.Size) == 0 && (type != SOCK_STREAM || listen(socket.Number, 512) == 0))
            {
                return socket;
            }
        }

        var errno = LinuxException.LastErrno;
        socket.Dispose();
        throw new LinuxException($"serve DNS at {endPoint}", errno);

        bool Set(int option, int value) => setsockopt(socket.Number, SOL_SOCKET, option, &value, sizeof(int)) == 0;
    }

    private static IPEndPoint NameOf(FileDescriptor socket)
    {
        sockaddr_in6 name;
        socklen_t length = sizeof(sockaddr_in6);
        return getsockname(socket.Number, (sockaddr*)&name, &length) == 0 ? PeerOf(new(&name, (int)(uint)length)).ToEndPoint() : throw new LinuxException("getsockname", LinuxException.LastErrno);
    }
}
