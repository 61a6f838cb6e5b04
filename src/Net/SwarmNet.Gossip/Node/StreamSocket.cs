using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Gossip.Node;

/// <summary>Streams over TCP.</summary>
internal sealed class StreamSocket(Socket listener) : IStreamChannel
{
    public async ValueTask<Stream> ConnectAsync(IPEndPoint target, CancellationToken cancellationToken)
    {
        Socket connection = new(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await connection.ConnectAsync(target, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(connection, ownsSocket: true);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    public async ValueTask<(Stream Stream, IPEndPoint Source)> AcceptAsync(CancellationToken cancellationToken)
    {
        var connection = await listener.AcceptAsync(cancellationToken).ConfigureAwait(false);
        return (new NetworkStream(connection, ownsSocket: true), (IPEndPoint)connection.RemoteEndPoint!);
    }

    public void Dispose() => listener.Dispose();
}
