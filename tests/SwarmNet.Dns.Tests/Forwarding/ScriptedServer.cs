using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Dns.Forwarding;

/// <summary>An upstream on loopback that does nothing but what a test says.</summary>
internal sealed class ScriptedServer : IDisposable
{
    private static int s_count;

    private readonly UdpClient _udp;
    private readonly TcpListener _tcp;

    public ScriptedServer()
    {
        for (var attempt = 0; ; attempt++)
        {
            // An address of its own, so that nobody else answers there when it is closed. Not every system has more than one.
            var own = new IPAddress([127, 53, 1, (byte)Interlocked.Increment(ref s_count)]);
            _udp = new(new IPEndPoint(OperatingSystem.IsLinux() ? own : IPAddress.Loopback, 0));
            _tcp = new(EndPoint = (IPEndPoint)_udp.Client.LocalEndPoint!);
            try
            {
                _tcp.Start();
                _udp.Client.ReceiveTimeout = (int)Message.Patience.TotalMilliseconds;
                return;
            }
            catch (SocketException) when (attempt < 20)
            {
                Dispose();
            }
        }
    }

    public IPEndPoint EndPoint { get; }

    public bool IsAsked => _udp.Available > 0;

    public (Message Query, IPEndPoint From) Receive()
    {
        IPEndPoint? from = null;
        return (new(_udp.Receive(ref from)), from);
    }

    public void Send(byte[] message, IPEndPoint to) => _udp.Send(message, to);

    /// <summary>Answers the next query and returns that.</summary>
    public Message Answer(string[] records, DnsResponseCode code = 0, DnsFlags flags = 0)
    {
        var (query, from) = Receive();
        Send(query.Response(records, code, flags), from);
        return query;
    }

    public Task<TcpClient> AcceptAsync() => _tcp.AcceptTcpClientAsync().WaitAsync(Message.Patience);

    public async Task AnswerOverTcpAsync(Func<Message, byte[]> respond)
    {
        using var client = await AcceptAsync();
        using var reader = new BinaryReader(client.GetStream());
        var response = respond(new(reader.ReadBytes(IPAddress.NetworkToHostOrder(reader.ReadInt16()))));
        await client.GetStream().WriteAsync((byte[])[(byte)(response.Length >> 8), (byte)response.Length, .. response]);
    }

    public void Dispose()
    {
        _udp.Dispose();
        _tcp.Dispose();
    }
}
