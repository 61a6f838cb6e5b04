using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Http;
using SwarmNet.Manager.Raft;

namespace SwarmNet.Features.BuildKit.Transport;

/// <summary>A gRPC server that is reached through a stream: BuildKit, or a client's side of its session.</summary>
internal sealed class Http2Peer : IDisposable
{
    private const string Origin = "http://localhost";

    // An error's details have the failed step with its whole Dockerfile.
    private const int MaxHeaderKibibytes = 16 << 10;

    private readonly HttpMessageInvoker _invoker;
    private Stream? _unused;

    /// <param name="first">An open connection, which this object then owns.</param>
    /// <param name="reconnect">Opens another if that one is lost; null if there can be none.</param>
    public Http2Peer(Stream first, Func<CancellationToken, Task<Stream>>? reconnect = null)
    {
        _unused = first;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
#pragma warning disable CA2262 // The limit is meant to be this large, and not a count of bytes.
            MaxResponseHeadersLength = MaxHeaderKibibytes,
#pragma warning restore CA2262
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            InitialHttp2StreamWindowSize = 1 << 20,
            ConnectCallback = async (_, token) => Splitting(Interlocked.Exchange(ref _unused, null)
                ?? await (reconnect?.Invoke(token) ?? throw new IOException("the connection has ended"))),
        };
        _invoker = new HttpMessageInvoker(handler);
        Channel = GrpcChannel.ForAddress(Origin, new GrpcChannelOptions
        {
            HttpHandler = new Opaque(handler),
            MaxReceiveMessageSize = GrpcMessages.MaxBytes,
        });
    }

    /// <summary>For the relay's own calls. The values of a repeated header must be <see cref="Join"/>ed.</summary>
    public GrpcChannel Channel { get; }

    public static string Join(IEnumerable<string?> values) => string.Join(HeaderSplitter.Separator, values);

    /// <summary>Passes a call on, and its answer back.</summary>
    public async Task ForwardAsync(HttpContext http)
    {
        var repeated = http.Request.Headers.Where(header => header.Value.Count > 1)
            .Select(header => KeyValuePair.Create(header.Key, Join(header.Value)));
        if (!await HttpForwarding.TrySendAsync(_invoker, http, Origin + http.Request.Path.ToUriComponent(), repeated))
        {
            throw new RpcException(new(StatusCode.Unavailable, "the other side of the build no longer answers: build again"));
        }
    }

    public void Dispose()
    {
        Channel.Dispose();
        _invoker.Dispose();
        Interlocked.Exchange(ref _unused, null)?.Dispose();
    }

    private static DelegateStream Splitting(Stream connection)
    {
        var splitter = new HeaderSplitter();
        return new(connection, (bytes, token) => connection.WriteAsync(splitter.Push(bytes.Span), token).AsTask(), connection.Dispose);
    }

    /// <summary>Hides the handler from the channel, which would otherwise set up its own connections in it.</summary>
    private sealed class Opaque(HttpMessageHandler inner) : HttpMessageHandler
    {
        private readonly HttpMessageInvoker _inner = new(inner, disposeHandler: false);

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            _inner.SendAsync(request, cancellationToken);
    }
}
