using System.IO.Pipelines;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using SwarmNet.EngineApi.Audit;
using SwarmNet.Linux;

namespace SwarmNet.EngineApi.Http;

/// <summary>
/// A connection taken from HTTP: after the answer's head it carries bytes both ways, as <c>docker exec</c> needs.
/// Kestrel upgrades only requests without a body and Docker's have one, so the transport is used directly; Kestrel does not
/// touch it while the handler runs.
/// </summary>
internal sealed class HijackedConnection
{
    // For a client to read the answer's head, or to answer the end of a WebSocket.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    private readonly Func<HijackedConnection, Task> close;

    private HijackedConnection(PipeReader input, PipeWriter output, Func<HijackedConnection, Task> close) => (Input, Output, this.close) = (input, output, close);

    /// <summary>What the client sends; completes when it has closed its half.</summary>
    public PipeReader Input { get; }

    /// <summary>What the client receives.</summary>
    public PipeWriter Output { get; }

    /// <summary>The client can be told which bytes are errors.</summary>
    public bool HasFrames { get; private init; } = true;

    /// <summary>Takes the connection. The request's body must have been read to its end, unless it is to be skipped.</summary>
    public static async Task<HijackedConnection> TakeAsync(
        ApiRequest request, bool isFramed = false, bool skipsBody = false, bool lingers = true)
    {
        var type = isFramed && request.Version >= new ApiVersion(1, 42) ? "multiplexed" : "raw";
        var isUpgrade = request.Http.Request.Headers.Upgrade.Count > 0;
        var head = Encoding.ASCII.GetBytes(isUpgrade
            ? $"HTTP/1.1 101 UPGRADED\r\nContent-Type: application/vnd.docker.{type}-stream\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
            : "HTTP/1.1 200 OK\r\nContent-Type: application/vnd.docker.raw-stream\r\n\r\n");
        var connection = Take(request.Http, mayHalfClose: true, lingers);
        await (skipsBody ? UnreadBody.SkipAsync(request.Http, connection.Input) : Task.CompletedTask);
        RawStatus.Note(request.Http, head);
        await SendHeadAsync(request, connection.Output, head);
        return connection;
    }

    /// <summary>Takes the connection and writes nothing: the head of the answer is the caller's too.</summary>
    /// <param name="http">The exchange.</param>
    /// <param name="mayHalfClose">A client that closes its half still wants the answer; else it is taken for gone.</param>
    /// <param name="lingers">It ends with a <see cref="LingeringClose"/>. Nobody may be reading the input then.</param>
    public static HijackedConnection Take(HttpContext http, bool mayHalfClose, bool lingers)
    {
        var transport = http.Features.Get<IConnectionTransportFeature>()?.Transport ?? throw new ApiException(500, "this connection cannot be hijacked");
        if (mayHalfClose)
        {
            http.Features.Get<HalfClose>()?.Allow();
        }

        var socket = http.Features.Get<IConnectionSocketFeature>()!.Socket;
        var (plain, tls) = (http.Features.Get<HalfClose>()?.Transport ?? transport, http.Features.Get<ISslStreamFeature>());
        var (sent, hasOwnOutput) = (Task.CompletedTask, lingers && tls is null);
        var output = hasOwnOutput ? LingeringClose.OpenOutput(socket, out sent) : transport.Output;
        return new HijackedConnection(transport.Input, output, async _ =>
        {
            if (tls is not null)
            {
                // Neither does the client hear of the end of TLS's pipe, nor does that tell when it has drained.
                await output.FlushAsync(http.RequestAborted);
                await tls.SslStream.ShutdownAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else if (hasOwnOutput)
            {
                await output.CompleteAsync();
                await sent;
            }

            if (lingers)
            {
                await LingeringClose.AwaitClientAsync(socket, plain.Input);
            }

            await DrainAsync(plain.Output);

            // Kestrel must not put an answer of its own behind.
            http.Abort();
        });
    }

    /// <summary>Takes the connection of a client that speaks WebSocket (RFC 6455), whose messages are the bytes.</summary>
    public static async Task<HijackedConnection> TakeWebSocketAsync(ApiRequest request)
    {
        if (!request.Http.WebSockets.IsWebSocketRequest)
        {
            throw new ApiException(400, "not a websocket request: the headers Upgrade and Sec-WebSocket-Key are missing");
        }

        var stream = WebSocketStream.Create(await request.Http.WebSockets.AcceptWebSocketAsync(), WebSocketMessageType.Binary, Patience);
        return new HijackedConnection(PipeReader.Create(stream), PipeWriter.Create(stream), _ => stream.DisposeAsync().AsTask()) { HasFrames = false };
    }

    /// <summary>Sends what is pending, however slowly the client reads, and closes. The handler must return right after.</summary>
    public Task CloseAsync() => close(this);

    /// <summary>
    /// Sends the head, and nothing else before the client has read it: docker-py reads it through a buffer that it then throws away, with the first output of a quick
    /// command if that has come by then.
    /// </summary>
    private static async Task SendHeadAsync(ApiRequest request, PipeWriter output, byte[] head)
    {
        if (request.Http.Features.Get<IConnectionSocketFeature>()?.Socket is not { AddressFamily: AddressFamily.Unix } socket)
        {
            // Over a network nobody can say when it is read.
            await output.WriteAsync(head, request.Aborted);
            await Task.Delay(10 * Moment, request.Aborted);
            return;
        }

        try
        {
            await socket.SendAsync(head, request.Aborted);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // This write bypasses Kestrel, which therefore does not know that the request is over.
            request.Http.Abort();
            throw new IOException("The client has closed its connection.", error);
        }

        for (var waited = TimeSpan.Zero; waited < Patience && SocketQueue.HasUnread(socket); waited += Moment)
        {
            await Task.Delay(Moment, request.Aborted);
        }
    }

    private static async Task DrainAsync(PipeWriter output)
    {
        // The transport lets go of the pipe once it has drained it and shut the socket down; aborting before would lose the tail.
        var drained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // Deprecated because other writers than the Pipe of the transport need not call back.
#pragma warning disable CS0618
        output.OnReaderCompleted(static (_, done) => ((TaskCompletionSource)done!).TrySetResult(), drained);
#pragma warning restore CS0618
        await output.CompleteAsync();
        await drained.Task;
    }
}
