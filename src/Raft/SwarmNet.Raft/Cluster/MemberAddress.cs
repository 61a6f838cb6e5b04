using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Raft;

/// <summary>Addresses of members, and the sockets between them.</summary>
internal static class MemberAddress
{
    /// <summary>For a connection, its handshake and its greeting.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    // linux/tcp.h
    private const int TCP_USER_TIMEOUT = 18;

    /// <exception cref="ArgumentException">It is none.</exception>
    public static EndPoint Parse(string address)
    {
        if (IPEndPoint.TryParse(address, out IPEndPoint? literal))
        {
            if (literal.Port != 0 && !literal.Address.Equals(IPAddress.Any) && !literal.Address.Equals(IPAddress.IPv6Any))
            {
                return literal;
            }
        }
        else if (address.Split(':') is [string host, string port] && Uri.CheckHostName(host) == UriHostNameType.Dns
            && ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) && number != 0)
        {
            return new DnsEndPoint(host, number);
        }

        throw new ArgumentException($"\"{address}\" is no address that a member can be reached at; give host and port, such as 192.0.2.1:7000, [2001:db8::1]:7000 or db1:7000.");
    }

    public static async Task<Stream> ConnectAsync(string address, RaftCertificates certificates, CancellationToken cancellationToken)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            Tune(socket);
            await socket.ConnectAsync(Parse(address), cancellationToken).ConfigureAwait(false);
            return await certificates.ConnectAsync(new NetworkStream(socket, ownsSocket: true), cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A connection to a host that has vanished without a word ends after some ten seconds, whether it is used or not.</summary>
    public static void Tune(Socket socket)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 2);

        // Other systems give unacknowledged data up after their own time.
        if (OperatingSystem.IsLinux())
        {
            socket.SetRawSocketOption((int)ProtocolType.Tcp, TCP_USER_TIMEOUT, BitConverter.GetBytes(10_000));
        }
    }
}
