using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using SwarmNet.Linux;

namespace SwarmNet.Dns;

// A server from Start(DnsServerOptions) has no sockets of its own. It owns one ordinary server for each attached namespace.
public sealed partial class DnsServer : IDisposable
{
    private const string UseListen = "Use NamespaceDnsServer of SwarmNet.Dns.Linux, or DnsServer.Start with an end point and a handler.";

    /// <summary>The completions of the attached endpoints. Null in a server that has sockets.</summary>
    private readonly ConcurrentDictionary<Task, bool>? _attached;

    [Obsolete(UseListen)]
    private DnsServer(DnsServerOptions options)
    {
        _responder = new(options with
        {
            IsRecursionAvailable = true,
            UdpPayloadSize = DnsCore.MaxUdpLength,
            MaxTcpConnections = options.MaxTcpConnectionsPerEndpoint,
        });
        (_handler, _udp, _tcp, _attached) = (null!, null!, null!, []);
        EndPoint = new(options.ListenAddress, 0);
        Completion = DrainAsync(_attached);
    }

    /// <summary>Starts a server that listens nowhere until a namespace is attached.</summary>
    [Obsolete(UseListen)]
    public static DnsServer Start(DnsServerOptions? options = null) => new(options ?? new());

    /// <summary>Opens the sockets inside a namespace, where <c>lo</c> must be up, and serves them.</summary>
    /// <param name="ns">The namespace, or null for that of the process. It need not stay open.</param>
    /// <param name="zone">The names that are answered locally.</param>
    /// <param name="upstreams">Other names are forwarded to the first three of these, from the namespace of the process.</param>
    /// <exception cref="InvalidOperationException">The server was started with a handler.</exception>
    [Obsolete(UseListen)]
    [SupportedOSPlatform("linux")]
    public DnsEndpoint Attach(NetworkNamespace? ns, ZoneView zone, IReadOnlyList<IPEndPoint> upstreams)
    {
        var attached = _attached ?? throw new InvalidOperationException("Attach needs a server from DnsServer.Start(DnsServerOptions).");
        ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
        var handler = new ZoneViewHandler(_responder.Options, zone, upstreams);
        var sockets = Bind(EndPoint, (type, protocol) =>
            ns?.CreateSocket(EndPoint.AddressFamily, type, protocol) ?? new Socket(EndPoint.AddressFamily, type, protocol));
        var endpoint = new DnsEndpoint(new DnsServer(sockets, handler, _responder, mayBatch: false, _stop.Token), handler);
        attached[endpoint.Completion] = true;
        _ = endpoint.Completion.ContinueWith(done => attached.TryRemove(done, out _), TaskScheduler.Default);
        return endpoint;
    }

    /// <summary>Stops the server, and blocks until its sockets are closed.</summary>
    [Obsolete("Use DisposeAsync.")]
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async Task DrainAsync(ConcurrentDictionary<Task, bool> attached)
    {
        await Task.Delay(Timeout.Infinite, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(attached.Keys).ConfigureAwait(false);
    }
}
