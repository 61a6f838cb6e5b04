using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.RemoteAccess;

/// <summary>Either end of <c>Tunnel.Carry</c>: bytes between a socket and the call, each way at its reader's pace and closed on its own.</summary>
public static class TunnelPump
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>Returns when the call has ended or broken, or is cancelled; nothing uses socket or call afterwards.</summary>
    public static Task RunAsync(
        NetworkStream local, IAsyncStreamReader<TunnelChunk> incoming, IAsyncStreamWriter<TunnelChunk> outgoing,
        CancellationToken cancellationToken) => RunAsync(local, incoming, outgoing, null, cancellationToken);

    /// <summary>The same, and calls <paramref name="ended"/> before it passes on that the other side has closed its half.</summary>
    internal static async Task RunAsync(
        NetworkStream local, IAsyncStreamReader<TunnelChunk> incoming, IAsyncStreamWriter<TunnelChunk> outgoing, Action? ended,
        CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sending = SendAsync(local, outgoing, ending.Token);
        await ReceiveAsync(incoming, local, ended, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ending.CancelAsync();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task SendAsync(NetworkStream local, IAsyncStreamWriter<TunnelChunk> outgoing, CancellationToken cancellationToken)
    {
        var buffer = new byte[ChunkBytes];
        try
        {
            while (await local.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                await outgoing.WriteAsync(new TunnelChunk { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, count)) }, cancellationToken);
            }
        }
        catch (IOException)
        {
            // A socket that is closed with unread input ends with a reset.
        }

        await outgoing.WriteAsync(new TunnelChunk { IsEnd = true }, cancellationToken);
    }

    private static async Task ReceiveAsync(
        IAsyncStreamReader<TunnelChunk> incoming, NetworkStream local, Action? ended, CancellationToken cancellationToken)
    {
        await foreach (var chunk in incoming.ReadAllAsync(cancellationToken))
        {
            try
            {
                await local.WriteAsync(chunk.Data.Memory, cancellationToken);
                if (chunk.IsEnd)
                {
                    ended?.Invoke();
                    local.Socket.Shutdown(SocketShutdown.Send);
                }
            }
            catch (Exception e) when (e is IOException or SocketException)
            {
                // It reads no more, and what it has written must still get through.
            }
        }
    }
}
