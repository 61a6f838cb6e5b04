using System.IO.Pipelines;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// Ends a connection whose client may still be sending. A socket that is closed with unread input resets the connection, so the client
/// gets an error in place of the output's end. Hence the sending half is closed first, and the client closes the rest.
/// </summary>
internal static class LingeringClose
{
    private const int SegmentBytes = 32 * 1024;

    // How long a client that has received everything may keep the connection.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromSeconds(1);

    /// <summary>An output whose completion closes only the sending half. Kestrel's own closes the socket.</summary>
    /// <param name="socket">A connection without TLS.</param>
    /// <param name="sent">Completes when the output has ended and is sent, or the client is gone. Any other error fails it.</param>
    public static PipeWriter OpenOutput(Socket socket, out Task sent)
    {
        // NetworkStream refuses a socket that has inherited O_NONBLOCK, as from a listener that an earlier daemon has used.
        socket.Blocking = true;
        var pipe = new Pipe(new PipeOptions(minimumSegmentSize: SegmentBytes, useSynchronizationContext: false));
        sent = SendAsync(pipe.Reader, socket);
        return pipe.Writer;
    }

    /// <summary>Waits for a client that has been sent the output's end, until it closes or its time is over.</summary>
    /// <param name="socket">Its connection.</param>
    /// <param name="discardInput">Reads until the client has closed.</param>
    public static async Task AwaitClientAsync(Socket socket, Func<CancellationToken, Task> discardInput)
    {
        using var over = new CancellationTokenSource();
        Task[] ends = [discardInput(over.Token), AwaitTimeoutAsync(socket, over.Token)];
        await Task.WhenAny(ends);
        await over.CancelAsync();
        await Task.WhenAll(ends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task AwaitTimeoutAsync(Socket socket, CancellationToken cancellationToken)
    {
        while (SocketQueue.HasUnread(socket))
        {
            await Task.Delay(s_pollPeriod, cancellationToken);
        }

        await Task.Delay(s_timeout, cancellationToken);
    }

    private static async Task SendAsync(PipeReader output, Socket socket)
    {
        Exception? failure = null;
        try
        {
            await using var stream = new NetworkStream(socket);
            await output.CopyToAsync(stream);
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (IsGone(error, socket))
        {
            // The writer learns that from the pipe.
        }
        catch (Exception error)
        {
            failure = error;
            throw;
        }
        finally
        {
            await output.CompleteAsync(failure);
        }
    }

    /// <summary>Whether an error says that the connection has ended, and not that this host has failed to send.</summary>
    private static bool IsGone(Exception error, Socket socket) => error switch
    {
        IOException { InnerException: { } cause } => IsGone(cause, socket),

        // NetworkStream refuses a socket on which a read has already found the reset.
        IOException => !socket.Connected,
        SocketException { SocketErrorCode: var code } => code is SocketError.ConnectionReset or SocketError.ConnectionAborted
            or SocketError.Shutdown or SocketError.NotConnected or SocketError.OperationAborted or SocketError.TimedOut
            or SocketError.HostUnreachable or SocketError.HostDown or SocketError.NetworkUnreachable or SocketError.NetworkDown
            or SocketError.NetworkReset or SocketError.ConnectionRefused,
        _ => error is ObjectDisposedException,
    };
}
