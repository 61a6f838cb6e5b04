using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Engine;

namespace SwarmNet.DockerEngine;

/// <summary>The HTTP API of a Docker engine on this host. Methods throw <see cref="ContainerException"/> with the engine's sentence, or say that it does not answer.</summary>
/// <param name="socketPath">Where it listens.</param>
public sealed class DockerApi(string socketPath) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        ConnectCallback = async (_, cancellationToken) => new NetworkStream(await ConnectAsync(socketPath, cancellationToken), ownsSocket: true),
    })
    {
        BaseAddress = new Uri("http://engine"),
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>A connection of one's own, for what is no request and answer.</summary>
    public async Task<Socket> ConnectAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ConnectAsync(socketPath, cancellationToken);
        }
        catch (SocketException e)
        {
            throw NoAnswer(e);
        }
    }

    /// <summary>Asks, and reads the JSON of the answer; null when there is none.</summary>
    public async Task<JsonNode?> AskAsync(
        HttpMethod method, string path, CancellationToken cancellationToken, JsonNode? body = null, IReadOnlyDictionary<string, string>? headers = null)
    {
        try
        {
            using var content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            using var answer = await SendAsync(method, path, content, headers, cancellationToken);
            var text = await answer.Content.ReadAsStringAsync(cancellationToken);
            return answer.Content.Headers.ContentType?.MediaType == "application/json" && text.Length > 0 ? JsonNode.Parse(text) : null;
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
        {
            throw NoAnswer(e);
        }
    }

    /// <summary>Asks for a stream of JSON objects, one after the other as the engine writes them.</summary>
    public async IAsyncEnumerable<JsonNode> FollowAsync(
        HttpMethod method, string path, [EnumeratorCancellation] CancellationToken cancellationToken, IReadOnlyDictionary<string, string>? headers = null, HttpContent? body = null)
    {
        using var reader = new StreamReader(await OpenAsync(method, path, cancellationToken, headers, body));
        while (await NextAsync(reader, cancellationToken) is { } line)
        {
            if (line.Length > 0)
            {
                yield return JsonNode.Parse(line)!;
            }
        }
    }

    /// <summary>Asks for a stream of bytes.</summary>
    public async Task<Stream> OpenAsync(HttpMethod method, string path, CancellationToken cancellationToken, IReadOnlyDictionary<string, string>? headers = null, HttpContent? body = null)
    {
        try
        {
            return await (await SendAsync(method, path, body, headers, cancellationToken)).Content.ReadAsStreamAsync(cancellationToken);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw NoAnswer(e);
        }
    }

    /// <inheritdoc />
    public void Dispose() => _http.Dispose();

    /// <summary>The containers with a label, whether they run or not.</summary>
    internal async Task<JsonArray> ListContainersAsync(string label, CancellationToken cancellationToken) =>
        await AskAsync(HttpMethod.Get, "/containers/json?all=1&filters=" + Uri.EscapeDataString($"{{\"label\":[\"{label}\"]}}"), cancellationToken) as JsonArray ?? [];

    /// <summary>Pulls or imports an image. The engine tells of a failure among its progress.</summary>
    internal async Task CreateImageAsync(string query, IReadOnlyDictionary<string, string>? headers, HttpContent? archive, CancellationToken cancellationToken)
    {
        await foreach (var message in FollowAsync(HttpMethod.Post, "/images/create?" + query, cancellationToken, headers, archive))
        {
            if (message["error"] is { } error)
            {
                throw new ContainerException(EngineMessage.Text(error));
            }
        }
    }

    private static async Task<Socket> ConnectAsync(string path, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task<ContainerException> RefusalAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        var text = await answer.Content.ReadAsStringAsync(cancellationToken);
        try
        {
            text = JsonNode.Parse(text)?["message"]?.GetValue<string>() ?? text;
        }
        catch (JsonException)
        {
            // Old engines answer in plain text.
        }

        return new ContainerException(text.Trim(), answer.StatusCode switch
        {
            HttpStatusCode.NotFound => ContainerError.NotFound,
            HttpStatusCode.Conflict => ContainerError.Conflict,
            HttpStatusCode.ServiceUnavailable => ContainerError.Unavailable,
            >= HttpStatusCode.InternalServerError => ContainerError.NotStarted,
            _ => ContainerError.Invalid,
        });
    }

    private async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, HttpContent? body, IReadOnlyDictionary<string, string>? headers, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body };
        foreach (var (name, value) in headers ?? new Dictionary<string, string>())
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.NotModified)
        {
            return answer;
        }

        using (answer)
        {
            throw await RefusalAsync(answer, cancellationToken);
        }
    }

    private async Task<string?> NextAsync(StreamReader reader, CancellationToken cancellationToken)
    {
        try
        {
            return await reader.ReadLineAsync(cancellationToken);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw NoAnswer(e);
        }
    }

    private ContainerException NoAnswer(Exception e) => new($"the Docker engine does not answer at {socketPath}: {e.Message}", ContainerError.Unavailable, e);
}
