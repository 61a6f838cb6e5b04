using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using SwarmNet.Linux;

namespace SwarmNet.Overlay.Dialogues;

/// <summary>Listens on TCP port 80 and UDP port 53, and hands each client to the play whose number its first four bytes are.</summary>
internal sealed class DialogueServer : IDisposable
{
    private readonly ConcurrentDictionary<int, Channel<Arrival>> _arrivals = new();
    private readonly ConcurrentBag<Socket> _sockets = [];

    public DialogueServer(NetworkNamespace ns)
    {
        foreach (IPAddress any in (IPAddress[])[IPAddress.Any, IPAddress.IPv6Any])
        {
            _ = AcceptAsync(Bind(SocketType.Stream, 80));
            _ = ReceiveAsync(Bind(SocketType.Dgram, 53));

            Socket Bind(SocketType type, int port)
            {
                Socket socket = ns.CreateSocket(any.AddressFamily, type);
                _sockets.Add(socket);
                if (any.AddressFamily == AddressFamily.InterNetworkV6)
                {
                    socket.DualMode = false;
                }

                socket.ReceiveBufferSize = type == SocketType.Stream ? Play.WindowBytes : 1 << 22;
                socket.Bind(new IPEndPoint(any, port));
                return socket;
            }
        }
    }

    public Channel<Arrival> For(int play) => _arrivals.GetOrAdd(play, _ => Channel.CreateUnbounded<Arrival>());

    public void Dispose() => _sockets.ToList().ForEach(socket => socket.Dispose());

    private async Task AcceptAsync(Socket listener)
    {
        listener.Listen();
        while (true)
        {
            _ = IdentifyAsync(await listener.AcceptAsync());
        }
    }

    private async Task IdentifyAsync(Socket connection)
    {
        _sockets.Add(connection);
        byte[] number = new byte[4];
        await using var stream = new NetworkStream(connection);
        await stream.ReadExactlyAsync(number);
        For(BitConverter.ToInt32(number)).Writer.TryWrite(new(connection, connection.RemoteEndPoint!, number));
    }

    private async Task ReceiveAsync(Socket socket)
    {
        byte[] buffer = new byte[ushort.MaxValue];
        while (true)
        {
            SocketReceiveFromResult datagram = await socket.ReceiveFromAsync(buffer, socket.LocalEndPoint!);
            For(BitConverter.ToInt32(buffer)).Writer.TryWrite(new(socket, datagram.RemoteEndPoint, buffer[..datagram.ReceivedBytes]));
        }
    }

    internal sealed record Arrival(Socket Socket, EndPoint Client, byte[] Bytes);
}
