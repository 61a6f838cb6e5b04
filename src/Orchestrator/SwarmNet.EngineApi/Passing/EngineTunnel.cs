using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using SwarmNet.DockerEngine;
using SwarmNet.Engine;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Reach;

namespace SwarmNet.EngineApi.Passing;

/// <summary>
/// Passes requests on to another engine. The answer comes back as the engine writes it, byte for byte, so that terminals, uploads, followed logs and HTTP/2 within HTTP
/// all work, whatever a client and the engine agree on. After one answer the connection ends.
/// </summary>
internal sealed class EngineTunnel : IDisposable
{
    // Of one hop (RFC 9110, section 7.6.1), or written anew.
    private static readonly string[] s_own =
        ["Connection", "Transfer-Encoding", "Content-Length", "Expect", "Keep-Alive", Portable.MarkedStream.Header];

    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(5);
    private static readonly byte[] s_lineEnd = "\r\n"u8.ToArray();

    private readonly DockerApi _engine;
    private readonly ApiVersion _newest;

    public EngineTunnel(OtherEngine engine, ApiVersion newest) => (_engine, _newest, Containers) = (new DockerApi(engine.SocketPath), newest, engine.Containers);

    /// <summary>What the engine has of ours; null for nothing.</summary>
    public DockerContainers? Containers { get; }

    /// <summary>Asks the engine the same as a client does, for JSON that becomes a part of our answer.</summary>
    /// <exception cref="ContainerException">It does not answer, or refuses.</exception>
    public Task<JsonNode?> AskAsync(HttpRequest request, CancellationToken cancellationToken) =>
        _engine.AskAsync(new HttpMethod(request.Method), InItsVersion($"{request.Path.ToUriComponent()}{request.QueryString}"), cancellationToken);

    /// <summary>Whether the engine has what the path names.</summary>
    public async Task<bool> HasAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            await _engine.AskAsync(HttpMethod.Get, path, cancellationToken);
            return true;
        }
        catch (ContainerException e) when (e.Error == ContainerError.NotFound)
        {
            return false;
        }
    }

    /// <summary>Passes a request on, and its answer back. The connection is closed on return.</summary>
    public async Task PassAsync(HttpContext http)
    {
        var isUpgrade = http.Request.Headers.Upgrade.Count > 0;
        var path = ReachTable.Segments(http.Request.Path.Value ?? "");
        var isAttach = path is ["containers", _, "attach"];

        // The engine takes these two over without an upgrade too.
        var isProcess = isAttach || path is ["exec", _, "start"];
        var isHijack = isUpgrade || isProcess;
        using var witness = isProcess ? await _engine.ConnectAsync(http.RequestAborted) : null;
        using var socket = await _engine.ConnectAsync(http.RequestAborted);
        await using var stream = new NetworkStream(socket);
        var isChunked = !isAttach && http.Request.ContentLength is null && http.Request.Headers.TransferEncoding.Count > 0;
        var client = HijackedConnection.Take(http, mayHalfClose: isHijack, lingers: isHijack);
        if (isAttach)
        {
            // The engine would take a body that arrives after the head for the container's input.
            await UnreadBody.SkipAsync(http, client.Input);
            http.Request.ContentLength = 0;
        }

        await stream.WriteAsync(Head(http, isUpgrade, isChunked), http.RequestAborted);
        if (witness is not null)
        {
            await SendAsync(http, client, isHijack: false, isChunked, socket, stream, http.RequestAborted);
            await PassedProcess.RunAsync(http, client, socket, witness);
            return;
        }

        using var answered = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        var sending = SendAsync(http, client, isHijack, isChunked, socket, stream, answered.Token);
        try
        {
            var first = new byte[4096];
            var count = await stream.ReadAtLeastAsync(first, RawStatus.HeadBytes, throwOnEndOfStream: false, answered.Token);
            RawStatus.Note(http, first.AsSpan(0, count));
            await client.Output.WriteAsync(first.AsMemory(0, count), answered.Token);
            await stream.CopyToAsync(client.Output, answered.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // One of the two has gone, which ends it for the other.
        }

        answered.CancelAfter(isHijack ? TimeSpan.Zero : s_drainTimeout);
        await sending;
        await (isHijack ? Task.CompletedTask : DrainAsync(http, answered.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.CloseAsync();
    }

    public void Dispose() => _engine.Dispose();

    /// <summary>A request's target, with no newer version than the engine speaks.</summary>
    private string InItsVersion(string target) =>
        target.Split('/', 3) is ["", var first, var rest] && ApiVersion.TryParseSegment(first, out var asked) && asked > _newest && asked <= ApiVersion.Max ? $"/v{_newest}/{rest}" : target;

    private byte[] Head(HttpContext http, bool isUpgrade, bool isChunked)
    {
        // The target as it came: names in it may be encoded in more than one way.
        var request = http.Request;
        var target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;

        // A change in a version that is too new is the engine's to refuse: it would pass over the fields that it does not know.
        var head = new StringBuilder($"{request.Method} {(request.Method is "GET" or "HEAD" ? InItsVersion(target) : target)} HTTP/1.1\r\n");
        foreach (var (name, values) in request.Headers.Where(header => !s_own.Contains(header.Key, StringComparer.OrdinalIgnoreCase)))
        {
            // Each on its own line, as they came: joined by commas BuildKit does not know them again.
            foreach (var value in values)
            {
                head.Append(name).Append(": ").Append(value).Append("\r\n");
            }
        }

        // An engine that does not upgrade must not take what the client sends next for requests, which nobody has checked.
        head.Append(isUpgrade ? "Connection: Upgrade, close\r\n" : "Connection: close\r\n");
        if (isChunked)
        {
            head.Append("Transfer-Encoding: chunked\r\n");
        }
        else if (request.ContentLength is { } bytes)
        {
            head.Append("Content-Length: ").Append(bytes).Append("\r\n");
        }

        return Encoding.UTF8.GetBytes(head.Append("\r\n").ToString());
    }

    private static async Task SendAsync(
        HttpContext http, HijackedConnection client, bool isHijack, bool isChunked, Socket socket, Stream engine,
        CancellationToken cancellationToken)
    {
        try
        {
            if (isChunked)
            {
                await SendChunksAsync(Unlimited(http), engine, cancellationToken);
            }
            else if (http.Request.ContentLength > 0)
            {
                await Unlimited(http).CopyToAsync(engine, cancellationToken);
            }

            if (isHijack)
            {
                await client.Input.CopyToAsync(engine, cancellationToken);
                socket.Shutdown(SocketShutdown.Send);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException or BadHttpRequestException)
        {
            // The answer says what there is to say; a client that is gone does not wait for one.
        }
    }

    /// <summary>The engine may refuse an upload halfway. Many clients read that answer only after they have sent the rest.</summary>
    private static async Task DrainAsync(HttpContext http, CancellationToken cancellationToken) =>
        await http.Request.Body.CopyToAsync(Stream.Null, cancellationToken);

    private static Stream Unlimited(HttpContext http)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = null;
        }

        return http.Request.Body;
    }

    private static async Task SendChunksAsync(Stream body, Stream engine, CancellationToken cancellationToken)
    {
        var buffer = new byte[64 * 1024];
        int read;
        do
        {
            read = await body.ReadAsync(buffer, cancellationToken);
            await engine.WriteAsync(Encoding.ASCII.GetBytes($"{read:x}\r\n"), cancellationToken);
            await engine.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
            await engine.WriteAsync(s_lineEnd, cancellationToken);
        }
        while (read > 0);
    }
}
