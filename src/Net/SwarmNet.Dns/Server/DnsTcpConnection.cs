using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;

namespace SwarmNet.Dns;

/// <summary>Messages after their lengths (RFC 1035 §4.2.2), several at work at once, each answered when it is ready (RFC 7766 §6.2.1.1).</summary>
internal sealed class DnsTcpConnection(Socket socket, DnsPeer client, IDnsHandler handler, DnsResponder responder) : IDisposable
{
    private readonly CancellationTokenSource _end = new(responder.Options.TcpIdleTimeout, responder.Options.Time);
    private readonly SemaphoreSlim _places = new(responder.Options.MaxPipelinedQuestions);
    private readonly SemaphoreSlim _sending = new(1);
    private readonly PendingWork _pending = new();

    public (IDnsHandler, UInt128) Owner => (handler, client.Address);

    /// <summary>A timestamp of the options' clock.</summary>
    public long LastUse { get; private set; } = responder.Options.Time.GetTimestamp();

    /// <summary>Until the client has closed its side and got its answers, or the connection is aborted. Never throws.</summary>
    public async Task RunAsync()
    {
        var buffer = new byte[2 + DnsServerOptions.MaxQueryLength];
        var unread = Memory<byte>.Empty;
        try
        {
            // A query that is too long fills the buffer without being whole.
            while (unread.Length < buffer.Length && await socket.ReceiveAsync(buffer.AsMemory(unread.Length), _end.Token).ConfigureAwait(false) is > 0 and var received)
            {
                unread = buffer.AsMemory(0, unread.Length + received);
                while (unread.Length >= 2 && 2 + BinaryPrimitives.ReadUInt16BigEndian(unread.Span) is var end && end <= unread.Length)
                {
                    await _places.WaitAsync(_end.Token).ConfigureAwait(false);
                    _ = AnswerAsync(unread[2..end]);
                    unread = unread[end..];
                }

                unread.CopyTo(buffer);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            Abort();
        }

        await _pending.DrainAsync().ConfigureAwait(false);
        socket.Dispose();
    }

    /// <summary>Runs no handler's code on the caller's thread.</summary>
    public void Abort()
    {
        _ = _end.CancelAsync();
        socket.Dispose();
    }

    public void Dispose()
    {
        _end.Dispose();
        _places.Dispose();
        _sending.Dispose();
    }

    /// <summary>Has read the query by the time it returns its task.</summary>
    private async Task AnswerAsync(ReadOnlyMemory<byte> query)
    {
        _pending.Begin();
        LastUse = responder.Options.Time.GetTimestamp();
        var exchange = responder.Rent();
        try
        {
            var answer = await responder.RespondAsync(query.Span, client, DnsTransport.Tcp, handler, exchange, _end.Token).ConfigureAwait(false);
            if (!answer.IsEmpty)
            {
                await SendAsync(answer).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            Abort();
        }
        finally
        {
            responder.Return(exchange);
            _places.Release();
            _pending.End();
        }
    }

    /// <summary>Length and message in one segment (RFC 7766 §8).</summary>
    private async ValueTask SendAsync(ReadOnlyMemory<byte> answer)
    {
        await _sending.WaitAsync(_end.Token).ConfigureAwait(false);
        var frame = ArrayPool<byte>.Shared.Rent(2 + answer.Length);
        try
        {
            BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)answer.Length);
            answer.CopyTo(frame.AsMemory(2));
            for (var rest = frame.AsMemory(0, 2 + answer.Length); !rest.IsEmpty;)
            {
                rest = rest[await socket.SendAsync(rest, _end.Token).ConfigureAwait(false)..];
            }

            _end.CancelAfter(responder.Options.TcpIdleTimeout);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(frame);
            _sending.Release();
        }
    }
}
