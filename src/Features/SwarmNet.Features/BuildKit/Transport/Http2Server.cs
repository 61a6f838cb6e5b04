using System.IO.Pipelines;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace SwarmNet.Features.BuildKit.Transport;

/// <summary>Serves gRPC calls on one connection that is already open. A handler fails its call with an exception.</summary>
internal sealed class Http2Server(RequestDelegate handler) : IHttpApplication<HttpContext>, IConnectionListenerFactory, IConnectionListener
{
    /// <summary>A call's headers have each line of a <c>.dockerignore</c>. Go's server takes as many bytes.</summary>
    public const int MaxHeaderBytes = 1 << 20;

    private const int MaxCalls = 1000;

    private readonly Connection _connection = new();
    private readonly TaskCompletionSource<ConnectionContext?> _unbound = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isAccepted;

    public EndPoint EndPoint { get; } = new DnsEndPoint("localhost", 0);

    /// <summary>Returns when the connection has ended, and all its calls have.</summary>
    public static async Task ServeAsync(Stream connection, RequestDelegate handler, CancellationToken cancellationToken)
    {
        await using var self = new Http2Server(handler);
        using var kestrel = new KestrelServer(Options.Create(self.NewOptions()), self, NullLoggerFactory.Instance);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await kestrel.StartAsync(self, CancellationToken.None);
        var (input, output) = (self._connection.FromPeer.Writer, self._connection.ToPeer.Reader);
        Task[] pumps = [connection.CopyToAsync(input, ending.Token), output.CopyToAsync(connection, ending.Token)];
        await Task.WhenAny(pumps);
        await ending.CancelAsync();
        await Task.WhenAll(pumps).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await input.CompleteAsync();
        await output.CompleteAsync();
        self._connection.Abort();
        await self._connection.Disposed;
        await kestrel.StopAsync(CancellationToken.None);
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public async Task ProcessRequestAsync(HttpContext context)
    {
        try
        {
            await handler(context);
        }
        catch (Exception error) when (!context.RequestAborted.IsCancellationRequested)
        {
            var status = error switch
            {
                RpcException known => known.Status,
                InvalidProtocolBufferException => new Status(StatusCode.InvalidArgument, error.Message),
                HttpRequestException => new Status(StatusCode.Unavailable, $"the build was cut off: {error.GetBaseException().Message}"),
                _ => new Status(StatusCode.Unknown, error.Message),
            };
            GrpcMessages.End(context, status.StatusCode, status.Detail);
        }
    }

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => new(this);

    public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        Interlocked.Exchange(ref _isAccepted, true) ? new(_unbound.Task) : new(_connection);

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _unbound.TrySetResult(null);
        return ValueTask.CompletedTask;
    }

    private KestrelServerOptions NewOptions()
    {
        var options = new KestrelServerOptions { AddServerHeader = false, AllowAlternateSchemes = true };
        var limits = options.Limits;
        limits.MaxRequestBodySize = null;
        limits.MaxRequestHeaderCount = MaxHeaderBytes / 32;
        limits.MaxRequestHeadersTotalSize = MaxHeaderBytes;
        limits.Http2.MaxRequestHeaderFieldSize = MaxHeaderBytes;
        limits.Http2.MaxStreamsPerConnection = MaxCalls;

        // A step may be silent for hours, and a call that waits must not use up the window of the others.
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.Http2.InitialConnectionWindowSize = 64 << 20;

        // With an infinite timeout, Kestrel closes the connection after a second without a call.
        limits.KeepAliveTimeout = TimeSpan.FromDays(30);
        options.Listen(EndPoint, listen => listen.Protocols = HttpProtocols.Http2);
        return options;
    }

    private sealed class Connection : DefaultConnectionContext
    {
        private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Connection() => Transport = new Duplex(FromPeer.Reader, ToPeer.Writer);

        public Pipe FromPeer { get; } = new();

        public Pipe ToPeer { get; } = new();

        public Task Disposed => _disposed.Task;

        public override void Abort(ConnectionAbortedException abortReason) => ToPeer.Reader.CancelPendingRead();

        public override ValueTask DisposeAsync()
        {
            ToPeer.Writer.Complete();
            _disposed.TrySetResult();
            return base.DisposeAsync();
        }
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
