using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Ui;

/// <summary>
/// Passes a long answer of the daemon on over a WebSocket, because a browser opens only six other connections to a server for all its
/// tabs. Binary messages are the answer's bytes, and a text says why it has failed. The browser answers each message when it has used it,
/// which holds a flood back.
/// </summary>
internal static class PageStream
{
    private const int ChunkBytes = 64 << 10;
    private const int MaxUnanswered = 4;

    public static async Task RunAsync(HttpContext http, EngineClient client, string target, CancellationToken ended)
    {
        // Accepted first, because a page cannot read why a WebSocket was refused.
        using var socket = await http.WebSockets.AcceptWebSocketAsync(PageTerminal.Protocol);
        using var window = new SemaphoreSlim(MaxUnanswered);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ended);
        var (sending, receiving) = (SendAsync(socket, window, client, target, over.Token), ReceiveAsync(socket, window, over.Token));

        // After the answer's end the browser confirms the close, which ends the receiving.
        await Task.WhenAny(sending, receiving);
        over.CancelAfter(TimeSpan.FromSeconds(sending.IsCompletedSuccessfully ? 5 : 0));
        await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task SendAsync(WebSocket socket, SemaphoreSlim window, EngineClient client, string target, CancellationToken token)
    {
        try
        {
            using var answer = await client.GetAsync(target, token);
            await using var body = await answer.Content.ReadAsStreamAsync(token);

            // The first message is empty. It says that the daemon has accepted the request.
            var (chunk, length) = (new byte[ChunkBytes], 0);
            do
            {
                await window.WaitAsync(token);
                await socket.SendAsync(chunk.AsMemory(0, length), WebSocketMessageType.Binary, true, token);
            }
            while ((length = await body.ReadAsync(chunk, token)) > 0);
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException or IOException)
        {
            var reason = error is IOException ? "the connection to the daemon has broken" : error.Message;
            await socket.SendAsync(Encoding.UTF8.GetBytes(reason), WebSocketMessageType.Text, true, token);
        }

        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, token);
    }

    private static async Task ReceiveAsync(WebSocket socket, SemaphoreSlim window, CancellationToken token)
    {
        var ignored = new byte[16];
        while ((await socket.ReceiveAsync(ignored.AsMemory(), token)).MessageType != WebSocketMessageType.Close)
        {
            if (window.CurrentCount < MaxUnanswered)
            {
                window.Release();
            }
        }
    }
}
