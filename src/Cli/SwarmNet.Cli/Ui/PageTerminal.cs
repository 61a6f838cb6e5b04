using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli.Ui;

/// <summary>
/// A shell in a task, on a WebSocket. Binary messages are the terminal's bytes. The browser also sends the texts <c>size ROWS COLUMNS</c>, and <c>shown</c> for each
/// message that it has drawn: it cannot stop reading a WebSocket, so a flood has to be held back here.
/// </summary>
internal sealed class PageTerminal(WebSocket socket, EngineClient client, string taskId) : IDisposable
{
    public const string Protocol = "terminal";

    private const int ChunkBytes = 16 << 10;
    private const int MaxUnshown = 32;
    private const int MaxFirstLine = 16;

    // An exec outlives its client and the API cannot signal one: so the shell first tells its process id, for the hangup.
    private const string Shell = "echo $$; command -v bash >/dev/null && exec bash; exec sh";

    private readonly SemaphoreSlim _window = new(MaxUnshown);
    private uint _runningShell;

    public static async Task RunAsync(HttpContext http, EngineClient client, string taskId, CancellationToken ended)
    {
        // Accepted first: a page cannot read why a WebSocket was refused.
        using var socket = await http.WebSockets.AcceptWebSocketAsync(Protocol);
        using var terminal = new PageTerminal(socket, client, taskId);
        try
        {
            await terminal.BridgeAsync(ended);
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException)
        {
            await terminal.ShowAsync(Encoding.UTF8.GetBytes(error.Message), ended);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, ended);
        }
    }

    public void Dispose() => _window.Dispose();

    private async Task BridgeAsync(CancellationToken ended)
    {
        var exec = await CreateExecAsync(Shell, isAttached: true);
        using var process = await OwnThread.RunAsync(() => client.Hijack($"{exec}/start", new JsonObject { ["Tty"] = true }));
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ended);
        await ReadProcessIdAsync(process.Output, ended);
        var (output, input) = (SendOutputAsync(process.Output, over.Token), ReceiveInputAsync(process.Input, exec, over.Token));

        // After the shell's end the browser answers the close, which ends the input.
        await Task.WhenAny(output, input);
        over.CancelAfter(TimeSpan.FromSeconds(output.IsCompletedSuccessfully ? 5 : 0));
        await Task.WhenAll(output, input).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_runningShell > 1)
        {
            var hangup = await CreateExecAsync($"kill -HUP {_runningShell}", isAttached: false);
            await OwnThread.RunAsync(() => client.Post($"{hangup}/start", new JsonObject { ["Detach"] = true }));
        }
    }

    /// <summary>The path of a new exec.</summary>
    private Task<string> CreateExecAsync(string script, bool isAttached) =>
        OwnThread.RunAsync(() => "/exec/" + Query.Escape(client.Post($"/containers/{taskId}/exec", new JsonObject
        {
            ["Cmd"] = new JsonArray("sh", "-c", script),
            ["Env"] = new JsonArray((JsonNode)"TERM=xterm-256color"),
            ["Tty"] = isAttached,
            ["AttachStdin"] = isAttached,
            ["AttachStdout"] = isAttached,
            ["AttachStderr"] = isAttached,
            ["DetachKeys"] = "ctrl-^,ctrl-^,ctrl-^", // the usual ones would swallow Ctrl-P
        }).Text("Id")));

    private async Task ReadProcessIdAsync(Stream process, CancellationToken cancellationToken)
    {
        var (line, length) = (new byte[MaxFirstLine], 0);
        while (length < line.Length && (length == 0 || line[length - 1] != '\n') && await process.ReadAsync(line.AsMemory(length, 1), cancellationToken) == 1)
        {
            length++;
        }

        if (!uint.TryParse(line.AsSpan(0, length), out _runningShell))
        {
            // The runtime says that there is no shell.
            await ShowAsync(line.AsMemory(0, length), cancellationToken);
        }
    }

    private async Task SendOutputAsync(Stream process, CancellationToken cancellationToken)
    {
        var chunk = new byte[ChunkBytes];
        while (await process.ReadAsync(chunk, cancellationToken) is > 0 and var length)
        {
            await _window.WaitAsync(cancellationToken);
            await ShowAsync(chunk.AsMemory(0, length), cancellationToken);
        }

        _runningShell = 0;
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellationToken);
    }

    private ValueTask ShowAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) => socket.SendAsync(bytes, WebSocketMessageType.Binary, true, cancellationToken);

    private async Task ReceiveInputAsync(Stream process, string exec, CancellationToken cancellationToken)
    {
        var chunk = new byte[ChunkBytes];
        while (await socket.ReceiveAsync(chunk.AsMemory(), cancellationToken) is { MessageType: not WebSocketMessageType.Close } message)
        {
            switch (message.MessageType == WebSocketMessageType.Text ? Encoding.UTF8.GetString(chunk, 0, message.Count).Split(' ') : null)
            {
                case null:
                    await process.WriteAsync(chunk.AsMemory(0, message.Count), cancellationToken);
                    break;
                case ["shown"] when _window.CurrentCount < MaxUnshown:
                    _window.Release();
                    break;
                case ["size", var height, var width] when ushort.TryParse(height, out var rows) && ushort.TryParse(width, out var columns):
                    await OwnThread.RunAsync(() => ContainerTerminal.Resize(client, exec, rows, columns));
                    break;
            }
        }
    }
}
