using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Extensions.Policy;

/// <summary>In one namespace, HTTP on port 80 that answers "hello", and DNS over UDP that has one address for every name.</summary>
internal sealed class TestServers : IDisposable
{
    public const string Answer = "192.0.2.7";

    private readonly Socket _http, _dns;

    public TestServers(NetworkNamespace ns)
    {
        (_http, _dns) =
            (ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream), ns.CreateSocket(AddressFamily.InterNetwork, SocketType.Dgram));
        _http.Bind(new IPEndPoint(IPAddress.Any, 80));
        _http.Listen();
        _dns.Bind(new IPEndPoint(IPAddress.Any, 53));

        // Both end with an exception when their socket is closed.
        _ = AcceptAsync();
        _ = ResolveAsync();
    }

    public void Dispose()
    {
        _http.Dispose();
        _dns.Dispose();
    }

    private static async Task AnswerAsync(Socket accepted)
    {
        using var client = accepted;
        await client.ReceiveAsync(new byte[4096]);
        await client.SendAsync("HTTP/1.0 200 OK\r\nContent-Length: 5\r\n\r\nhello"u8.ToArray());
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = AnswerAsync(await _http.AcceptAsync());
        }
    }

    private async Task ResolveAsync()
    {
        for (var query = new byte[512]; ;)
        {
            // The query's id, a header with one answer, the question, and an A record for its name (RFC 1035 §4.1).
            var asked = await _dns.ReceiveFromAsync(query, new IPEndPoint(IPAddress.Any, 0));
            byte[] answer =
            [
                .. query[..2], 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0, .. query[12..(Array.IndexOf(query, (byte)0, 12) + 5)],
                0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4, .. IPAddress.Parse(Answer).GetAddressBytes(),
            ];
            await _dns.SendToAsync(answer, asked.RemoteEndPoint);
        }
    }
}
