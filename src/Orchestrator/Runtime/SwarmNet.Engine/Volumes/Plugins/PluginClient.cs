using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace SwarmNet.Engine.Volumes.Plugins;

/// <summary>Docker's plugin protocol: JSON over HTTP. Each call has its own connection, so a plugin that hangs delays no other.</summary>
internal sealed class PluginClient(PluginDiscovery discovery)
{
    private const string MediaType = "application/vnd.docker.plugins.v1.2+json";
    private const int MaxReplyBytes = 16 << 20;

    // For each plugin that has answered the handshake, whether it is a volume driver.
    private readonly ConcurrentDictionary<string, bool> _isDriver = new(StringComparer.Ordinal);

    /// <summary>The plugins that are installed, except those known to be of another kind. It calls none.</summary>
    public IReadOnlyList<string> Names() => [.. discovery.Names().Where(name => _isDriver.GetValueOrDefault(name, true))];

    /// <summary>Calls a method of <c>VolumeDriver</c>, with Docker's timeouts unless one is given.</summary>
    /// <exception cref="ContainerException">It failed; <see cref="ContainerError.Unavailable"/> if the plugin did not answer.</exception>
    public async Task<JsonNode> CallAsync(
        string plugin, string method, JsonObject request, CancellationToken cancellationToken, TimeSpan? timeout = null)
    {
        var limit = timeout ?? TimeSpan.FromMinutes(method is "Create" or "Mount" ? 2 : 1);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(limit);
        try
        {
            if (!_isDriver.GetValueOrDefault(plugin))
            {
                var kinds = (await PostAsync(plugin, "Plugin.Activate", [], deadline.Token))["Implements"] as JsonArray ?? [];
                if (!(_isDriver[plugin] = kinds.Any(kind => Text(kind) == "VolumeDriver")))
                {
                    throw new ContainerException($"plugin {plugin} is no volume driver, and other kinds of plugins are not supported");
                }
            }

            return await PostAsync(plugin, "VolumeDriver." + method, request, deadline.Token);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            _isDriver.TryRemove(plugin, out _);
            var cause = e is HttpRequestException ? e.Message : $"no answer within {(int)limit.TotalSeconds} s";
            throw new ContainerException($"volume plugin {plugin}: VolumeDriver.{method}: {cause}", ContainerError.Unavailable, e);
        }
    }

    /// <summary>A string of a reply; empty for anything else.</summary>
    public static string Text(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    private static JsonObject? Parse(string text)
    {
        try
        {
            var reply = JsonNode.Parse(text, new JsonNodeOptions { PropertyNameCaseInsensitive = true }) as JsonObject;
            return reply?.Count >= 0 ? reply : null; // Counting reveals duplicate keys.
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            return null;
        }
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<JsonObject> PostAsync(string plugin, string method, JsonObject body, CancellationToken cancellationToken)
    {
        var (socket, url) = discovery.Find(plugin);
        using var client = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectCallback = socket is null ? null : (_, token) => ConnectAsync(socket, token),
        });
        (client.Timeout, client.MaxResponseContentBufferSize) = (Timeout.InfiniteTimeSpan, MaxReplyBytes);
        client.DefaultRequestHeaders.Accept.ParseAdd(MediaType);
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body.ToJsonString()));
        using var response = await client.PostAsync(new Uri(url, "/" + method), content, cancellationToken);
        var text = Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        var reply = Parse(text);
        var error = Text(reply?["Err"]) is { Length: > 0 } told ? told
            : !response.IsSuccessStatusCode ? $"status {(int)response.StatusCode}: {text.Trim()}"
            : reply is null ? "the reply is no JSON object" : null;
        return error is null ? reply! : throw new ContainerException(
            $"volume plugin {plugin}: {method}: {Protocol.Printable.Of(error[..Math.Min(error.Length, 1000)])}", ContainerError.NotStarted);
    }
}
