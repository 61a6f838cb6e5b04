using System.IO.Pipelines;
using System.Net.Sockets;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.EngineApi.Streams;

/// <summary>A process's client on a WebSocket, whose messages are the bytes. Only a whole stream closes with status 1000.</summary>
internal sealed class WebSocketClient : IProcessClient
{
    private const int ChunkBytes = 16 << 10;

    private readonly WebSocket _webSocket;
    private readonly Socket _socket;
    private readonly Pipe _input = new();
    private readonly Task _receiving;

    private WebSocketClient(WebSocket webSocket, Socket socket)
    {
        (_webSocket, _socket) = (webSocket, socket);
        _receiving = ReceiveAsync();
    }

    public PipeReader Input => _input.Reader;

    public bool IsFramed => false;

    public static async Task<WebSocketClient> TakeAsync(ApiRequest request)
    {
        if (!request.Http.WebSockets.IsWebSocketRequest)
        {
            throw new ApiException(400, "not a websocket request: the headers Upgrade and Sec-WebSocket-Key are missing");
        }

        var socket = request.Http.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
        return new WebSocketClient(await request.Http.WebSockets.AcceptWebSocketAsync(), socket);
    }

    public async ValueTask<bool> SendAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await _webSocket.SendAsync(bytes, WebSocketMessageType.Binary, endOfMessage: true, CancellationToken.None);
            return true;
        }
        catch (Exception error) when (IsGone(error))
        {
            return false;
        }
    }

    public async Task EndAsync(StreamEnd end)
    {
        await _input.Reader.CompleteAsync();
        var (status, reason) = end == StreamEnd.Broken
            ? (WebSocketCloseStatus.InternalServerError, "output is missing") : (WebSocketCloseStatus.NormalClosure, null);
        try
        {
            await _webSocket.CloseOutputAsync(status, reason, CancellationToken.None);
            await LingeringClose.AwaitClientAsync(_socket, _receiving.WaitAsync);
        }
        catch (Exception error) when (IsGone(error))
        {
            // Nobody is left to tell.
        }
    }

    public void Dispose() => _webSocket.Dispose();

    private static bool IsGone(Exception error) =>
        error is IOException or WebSocketException or OperationCanceledException or ObjectDisposedException;

    /// <summary>A receive that is cancelled aborts the WebSocket, so the input's reader gets a pipe, which it may cancel.</summary>
    private async Task ReceiveAsync()
    {
        try
        {
            while (await _webSocket.ReceiveAsync(_input.Writer.GetMemory(ChunkBytes), CancellationToken.None)
                is { MessageType: not WebSocketMessageType.Close } message)
            {
                _input.Writer.Advance(message.Count);
                await _input.Writer.FlushAsync();
            }
        }
        catch (Exception error) when (IsGone(error))
        {
            // That ends the input too.
        }

        await _input.Writer.CompleteAsync();
    }
}
