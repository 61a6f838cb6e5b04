using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Portable;
using FeatureLevel = SwarmNet.Protocol.FeatureLevel;

namespace SwarmNet.Cli.Client;

/// <summary>
/// The Docker Engine HTTP API as commands use it: blocking, and with answers as the JSON that came, so that nothing of them is lost on the way to
/// <c>inspect</c> and <c>--format</c>. What is sent is built of Docker.DotNet's types (<see cref="EngineJson"/>).
/// </summary>
internal sealed class EngineClient : IDisposable
{
    /// <summary>The newest API version that commands ask for.</summary>
    public const string NewestApiVersion = "1.50";

    // Names in paths are escaped by the commands; "." and ".." are names too.
    private static readonly UriCreationOptions s_verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private static readonly string s_userAgent = $"Swarm-Client (linux) Swarmnet-Level/{FeatureLevel.Current}";

    private readonly EngineHost _host;
    private readonly HttpClient _http;
    private readonly LeaderRelease _leader;
    private Greeting? _greeting;
    private string? _apiVersion;
    private bool _hasApi152;

    /// <param name="host">Where the engine listens.</param>
    /// <param name="apiVersion">Version to use without asking the engine (<c>DOCKER_API_VERSION</c>); null: agree on one with <c>/_ping</c>.</param>
    public EngineClient(EngineHost host, string? apiVersion = null)
    {
        _host = host;
        _http = CreateClient(_ => { });
        _apiVersion = apiVersion;
        _leader = new(() => Ping().Level, () => this.GetAll<EngineNode>("/nodes"));
    }

    /// <summary>Whether errors advise <c>swarm</c> commands instead of <c>docker</c> commands.</summary>
    public bool AdvisesSwarm { get; init; }

    /// <summary>Has the daemon narrow every request to the role read-only.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// For a server, which nobody interrupts: a larger answer is an <see cref="HttpRequestException"/>, a longer wait of a blocking call an <see cref="OperationCanceledException"/>.
    /// Streams have none.
    /// </summary>
    public (int Bytes, TimeSpan Patience)? Limits { get; init; }

    /// <summary>The API version in use: the older one of <see cref="NewestApiVersion"/> and the engine's. Asks the engine once.</summary>
    public string ApiVersion => _apiVersion ??= Negotiate();

    /// <summary>Whether the swarm's leader is a Docker Engine, which has none of SwarmNet's routes.</summary>
    /// <exception cref="EngineException">The daemon does not tell its level, and does not list the nodes either.</exception>
    public bool HasDockerLeader => _leader.IsDocker;

    /// <summary>True when the engine's API is at least this version, such as <c>1.42</c>.</summary>
    public bool Supports(string version) => Compare(ApiVersion, version) >= 0;

    public Json Get(string path, IEnumerable<KeyValuePair<string, string>>? headers = null) => Json.Parse(GetBytes(path, headers));

    public byte[] GetBytes(string path, IEnumerable<KeyValuePair<string, string>>? headers = null)
    {
        using var response = Send(HttpMethod.Get, path, headers: headers);
        return Read(response);
    }

    /// <summary>Posts JSON and reads the JSON answer; absent when there is none.</summary>
    public Json Post(string path, JsonNode? body = null, IEnumerable<KeyValuePair<string, string>>? headers = null)
    {
        using var response = Send(HttpMethod.Post, path, Content(body), headers);
        return Answer(response);
    }

    /// <summary>As <see cref="Post(string, JsonNode?, IEnumerable{KeyValuePair{string, string}}?)"/>, with a body of one of Docker.DotNet's types.</summary>
    public Json Post<T>(string path, T body, JsonTypeInfo<T> type, IEnumerable<KeyValuePair<string, string>>? headers = null) =>
        Post(path, JsonSerializer.SerializeToNode(body, type), headers);

    /// <summary>Deletes and reads the JSON answer; absent when there is none.</summary>
    public Json Delete(string path)
    {
        using var response = Send(HttpMethod.Delete, path);
        return Answer(response);
    }

    /// <summary>Posts a stream (a backup), read to its end, and reads the JSON answer.</summary>
    public Json Post(string path, Stream body, string contentType, IEnumerable<KeyValuePair<string, string>>? headers = null)
    {
        using var response = SendStream(path, body, contentType, headers);
        return Answer(response);
    }

    /// <summary>Sends a request; the answer's body is read by the caller as it comes.</summary>
    /// <exception cref="EngineException">The engine refused.</exception>
    /// <exception cref="EngineUnreachableException">No engine answered.</exception>
    /// <exception cref="CommandLine.CliException">The route is SwarmNet's own, and the leader's release is too old.</exception>
    /// <param name="method">HTTP method.</param>
    /// <param name="path">Path with query, without the version, such as <c>/services?status=true</c>.</param>
    /// <param name="content">What to send.</param>
    /// <param name="headers">Further headers, such as <c>X-Registry-Auth</c>.</param>
    public HttpResponseMessage Send(HttpMethod method, string path, HttpContent? content = null, IEnumerable<KeyValuePair<string, string>>? headers = null) =>
        ThrowIfError(Exchange(_http, method, Versioned(path), content, headers));

    /// <summary>As <see cref="Send"/>, for a server, which has no thread for each stream. In the engine's own API version.</summary>
    public async Task<HttpResponseMessage> GetAsync(string path, CancellationToken cancellationToken)
    {
        using var request = Request(HttpMethod.Get, path, null, null);
        try
        {
            return ThrowIfError(await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken));
        }
        catch (HttpRequestException error)
        {
            throw Unreachable(HttpMethod.Get, path, error);
        }
    }

    /// <summary>Posts a stream (an image archive), read to its end.</summary>
    public HttpResponseMessage SendStream(string path, Stream body, string contentType, IEnumerable<KeyValuePair<string, string>>? headers = null) =>
        Send(HttpMethod.Post, path, new StreamContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(contentType) } }, headers);

    /// <summary>Upgrades a connection of its own to a raw one in both directions (exec start, attach).</summary>
    public HijackedConnection Hijack(string path, JsonNode? body = null)
    {
        Stream? transport = null;
        var http = CreateClient(stream => transport = stream);
        KeyValuePair<string, string>[] upgrade = [new("Connection", "Upgrade"), new("Upgrade", "tcp"), new(MarkedStream.Header, "1")];
        return new HijackedConnection(http, ThrowIfError(Exchange(http, HttpMethod.Post, Versioned(path), Content(body), upgrade)), transport!);
    }

    /// <summary>What the user is told when a socket cannot be connected.</summary>
    public static string CannotConnect(EngineHost host, SocketError code) => $"Cannot connect to the swarm daemon at {host}. "
        + (code == SocketError.AccessDenied ? "permission denied" : NoDaemonAdvice(host));

    public void Dispose() => _http.Dispose();

    private static int Compare(string a, string b) =>
        Version.TryParse(a, out var left) && Version.TryParse(b, out var right) ? left.CompareTo(right) : string.CompareOrdinal(a, b);

    private static ByteArrayContent? Content(JsonNode? body) =>
        body is null ? null : new(Encoding.UTF8.GetBytes(body.ToJsonString())) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };

    private Json Answer(HttpResponseMessage response) =>
        Read(response) is { Length: > 0 } bytes && response.Content.Headers.ContentType?.MediaType == "application/json" ? Json.Parse(bytes) : Json.Absent;

    /// <summary>The whole body, within <see cref="Limits"/>.</summary>
    public byte[] Read(HttpResponseMessage response)
    {
        if (Limits is { } limits)
        {
            using var patience = new CancellationTokenSource(limits.Patience);
            response.Content.LoadIntoBufferAsync(limits.Bytes, patience.Token).GetAwaiter().GetResult();
        }

        using var buffer = new MemoryStream();
        response.Content.ReadAsStream().CopyTo(buffer);
        return buffer.ToArray();
    }

    private HttpResponseMessage ThrowIfError(HttpResponseMessage response)
    {
        if ((int)response.StatusCode < 400)
        {
            return response;
        }

        using (response)
        {
            var (message, code) = ErrorOf(response);
            throw new EngineException((int)response.StatusCode, AdvisesSwarm ? DockerAdvice.ForSwarm(message) : message) { Code = code };
        }
    }

    private (string Message, ErrorCode Code) ErrorOf(HttpResponseMessage response)
    {
        var text = Encoding.UTF8.GetString(Read(response)).Trim();
        if (text.StartsWith('{'))
        {
            try
            {
                var error = Json.Parse(text);
                if (error.At("message") is { ValueKind: JsonValueKind.String } message)
                {
                    return (message.Text().Trim(), Enum.TryParse<ErrorCode>(error.Text("code"), out var code) ? code : ErrorCode.None);
                }
            }
            catch (JsonException)
            {
                // Not the engine's error shape: shown as it came.
            }
        }

        return (text.Length > 0 ? text : $"the request was refused with status {(int)response.StatusCode}", ErrorCode.None);
    }

    private string Versioned(string path)
    {
        var agreed = ApiVersion;
        _leader.CheckBefore(path);

        // Docker drops service fields that are newer than the request. Other commands stay below 1.52, which removes fields.
        return $"/v{(_hasApi152 && path.StartsWith("/services", StringComparison.Ordinal) ? "1.52" : agreed)}{path}";
    }

    private string Negotiate()
    {
        var engine = Ping().ApiVersion;
        _hasApi152 = Compare(engine, "1.52") >= 0;
        return Compare(engine, NewestApiVersion) <= 0 ? engine : NewestApiVersion;
    }

    private Greeting Ping()
    {
        if (_greeting is null)
        {
            using var response = Exchange(_http, HttpMethod.Head, "/_ping", null, null);
            var level = uint.TryParse(HeaderOf(response, "Swarmnet-Level"), out var told) ? told : 0;
            _greeting = new(HeaderOf(response, "Api-Version") ?? NewestApiVersion, level);
        }

        return _greeting;

        static string? HeaderOf(HttpResponseMessage response, string name) =>
            response.Headers.TryGetValues(name, out var values) ? values.First() : null;
    }

    private HttpClient CreateClient(Action<Stream> connected) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null,
        ConnectCallback = (_, _) =>
        {
            var stream = _host.Connect();
            connected(stream);
            return ValueTask.FromResult(stream);
        },
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    private HttpResponseMessage Exchange(
        HttpClient http, HttpMethod method, string target, HttpContent? content, IEnumerable<KeyValuePair<string, string>>? headers)
    {
        using var request = Request(method, target, content, headers);
        using var patience = Limits is { } limits ? new CancellationTokenSource(limits.Patience) : null;
        try
        {
            return http.Send(request, HttpCompletionOption.ResponseHeadersRead, patience?.Token ?? default);
        }
        catch (HttpRequestException error)
        {
            // The request could not be completed, and the connection is not to blame.
            if (content is ArchiveContent && error is { HttpRequestError: HttpRequestError.Unknown, InnerException: IOException local }
                && local is not HttpIOException and { InnerException: null })
            {
                throw new IOException(local.Message, error);
            }

            var isUpload = content is not (null or ByteArrayContent) && error.HttpRequestError != HttpRequestError.ConnectionError;
            throw isUpload && error.InnerException is HttpIOException or IOException { InnerException: SocketException }
                ? new($"the connection to {_host} broke, so input may not have arrived: {error.InnerException.Message}", error)
                : Unreachable(method, target, error);
        }
    }

    private HttpRequestMessage Request(HttpMethod method, string target, HttpContent? content, IEnumerable<KeyValuePair<string, string>>? headers)
    {
        var request = new HttpRequestMessage(method, new Uri(_host.Origin + target, s_verbatim)) { Content = content };
        request.Headers.Add("User-Agent", s_userAgent);
        foreach (var (name, value) in headers ?? [])
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        if (_host.Token is { } token && !request.Headers.Contains("Authorization"))
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        }

        if (IsReadOnly)
        {
            request.Headers.Add("Swarmnet-Read-Only", "1");
        }

        return request;
    }

    private EngineUnreachableException Unreachable(HttpMethod method, string target, HttpRequestException error)
    {
        // A connection that waited for a daemon which never came is reset when the socket keeper ends.
        var isUnanswered = _host.Scheme == "unix" && target == "/_ping" && error.InnerException is IOException;
        if ((isUnanswered ? error.GetBaseException() : error.InnerException) is not SocketException { SocketErrorCode: var code })
        {
            var cause = error.InnerException is AuthenticationException ? error.GetBaseException() : error.InnerException ?? error;
            return new($"error during connect: {method} {_host}{target}: {cause.Message}", error);
        }

        return new(CannotConnect(_host, code), error);
    }

    private static string NoDaemonAdvice(EngineHost host) => OperatingSystem.IsLinux() || host.Scheme != "unix"
        ? "Is the daemon running? It is started with: swarm daemon"
        : "Name a manager with -H ssh://USER@HOST, or with a context.";

    /// <summary>The answer to <c>/_ping</c>. The level is 0 if the daemon does not tell one.</summary>
    private sealed record Greeting(string ApiVersion, uint Level);
}
