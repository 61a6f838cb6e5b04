using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Remedies;

/// <summary>A DNS server outside the hosts. Every name has the server's own IPv4 address, and nothing else.</summary>
internal sealed class NameServer : IDisposable
{
    private readonly Socket _socket;

    public NameServer(NetworkNamespace outside, IPAddress address)
    {
        _socket = outside.CreateSocket(address.AddressFamily, SocketType.Dgram);
        _socket.Bind(new IPEndPoint(address, 53));
        _ = ServeAsync(address.GetAddressBytes()[^4..]);
    }

    public void Dispose() => _socket.Dispose();

    // RFC 1035 §4.1.
    private async Task ServeAsync(byte[] address)
    {
        var query = new byte[512];
        while (true)
        {
            var client = (await _socket.ReceiveFromAsync(query, _socket.LocalEndPoint!)).RemoteEndPoint;
            var end = Array.IndexOf(query, (byte)0, 12) + 5;
            byte[] record = query[end - 3] == 1 ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, .. address] : [];
            byte[] answer =
                [query[0], query[1], 0x81, 0x80, 0, 1, 0, (byte)Math.Min(1, record.Length), 0, 0, 0, 0, .. query[12..end], .. record];
            await _socket.SendToAsync(answer, client);
        }
    }
}
