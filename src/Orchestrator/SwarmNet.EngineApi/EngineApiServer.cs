using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Passing;
using SwarmNet.EngineApi.Proxies;
using SwarmNet.EngineApi.Reach;
using SwarmNet.EngineApi.Streams;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Linux;
using SwarmNet.Manager;

namespace SwarmNet.EngineApi;

/// <summary>
/// The Docker Engine API of one node on a unix socket (mode 0660), and on others: what the <c>docker</c> CLI, Compose and other clients of
/// Docker talk to. Whoever may open the socket controls the node.
/// </summary>
public sealed class EngineApiServer : IAsyncDisposable
{
    // The owner that chown(2) leaves as it is.
    private const uint KeepOwner = uint.MaxValue;

    private readonly WebApplication application;
    private readonly CancellationTokenSource stopping;
    private readonly Task events;
    private readonly IReadOnlyList<string> sockets;
    private readonly EngineTunnel? tunnel;

    private EngineApiServer(WebApplication application, Task events, CancellationTokenSource stopping, IReadOnlyList<string> sockets, EngineTunnel? tunnel)
    {
        this.tunnel = tunnel;
        this.application = application;
        this.events = events;
        this.stopping = stopping;
        this.sockets = sockets;
    }

    private TimeSpan DrainTimeout { get; init; }

    /// <summary>Its cancellation ends the drain, and cuts the requests that are still open.</summary>
    private CancellationTokenSource Cutting { get; init; } = null!;

    private ExecStreams Execs { get; init; } = null!;

    /// <summary>Starts to serve. Throws <see cref="IOException"/> when another process serves one of the addresses.</summary>
    public static async Task<EngineApiServer> StartAsync(EngineApiOptions options, CancellationToken cancellationToken = default) =>
        await StartAsync(options, () => ClusterAccess.Of(options.Node), cancellationToken);

    /// <summary>As the public one, with the way to the store replaced (tests serve a store without a manager).</summary>
    internal static async Task<EngineApiServer> StartAsync(
        EngineApiOptions options, Func<ClusterAccess> cluster, CancellationToken cancellationToken)
    {
        Func<ClusterAccess?> manager = () => ClusterAccess.Find(cluster);
        var ofTunnels = new ApiListener(new UnixDomainSocketEndPoint(TunnelSocketBeside(options.SocketPath)), null);
        ApiListener[] ofProxies = options.ProxySocketPath is { } path ? [new(new UnixDomainSocketEndPoint(path), null)] : [];
        ApiListener[] listeners =
            [new(new UnixDomainSocketEndPoint(options.SocketPath), null), ofTunnels, .. ofProxies, .. options.Listeners];
        var sockets = listeners.Select(listener => listener.EndPoint).OfType<UnixDomainSocketEndPoint>().Select(socket => socket.ToString()).ToList();
        sockets.RemoveAll(options.BoundSockets.ContainsKey);
        sockets.ForEach(ReplaceStaleSocket);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(options.Loggers);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // As much as Go's server takes: dockerode repeats the members of a body in the query.
            kestrel.Limits.MaxRequestLineSize = 1 << 20;
            // Followed logs and events may be silent for hours, and archives come at the client's pace.
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            if (options.AccessAddr is { } access)
            {
                kestrel.Listen(access, new AccessListener(options, manager).Configure);
            }

            foreach (var listener in listeners)
            {
                kestrel.Listen(EndPointOf(listener, options), listen =>
                {
                    listen.Protocols = HttpProtocols.Http1;
                    ConnectionLimit.Use(listen);
                    HalfClose.Use(listen);
                    FirstRequestGrace.Use(listen, options.DrainTimeout / 2);
                    if (listener == ofTunnels)
                    {
                        ReachTable.Use(listen);
                    }

                    if (ofProxies.Contains(listener))
                    {
                        ProxySocket.Use(listen);
                    }

                    if (listener.Tls is { } tls)
                    {
                        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(tls) });
                    }
                });
            }
        });
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>, LargeBlockPool>();
        var application = builder.Build();
        var tunnel = options.OtherEngine is { } other ? new EngineTunnel(other, options.MaxVersion) : null;
        var audit = new AuditLog(Path.Combine(options.Engine.StateFolder, "audit"), options.Time, options.Loggers.CreateLogger<AuditLog>());
        var nodes = new NodeClient(options, cluster);
        var declared = ServedRoutes.Declared(options, cluster, tunnel);
        declared.AddRange(new AuditRoutes(audit, manager, nodes.AskAsync, options).All);
        var routes = ServedRoutes.Served(declared, tunnel);
        var router = new ApiRouter(
            new ReachRoutes(options, cluster, manager, nodes, tunnel, new ReachTable(declared)),
            routes,
            options.MaxVersion,
            tunnel,
            () => options.Node.Manager,
            $"Docker/{options.Engine.Version} (linux)",
            options.Loggers.CreateLogger<EngineApiServer>());
        var gate = new AccessGate(
            new Authenticator(options.Node, manager, options.Time), new RouteTable(routes),
            new TaskGuard(options.SocketPath, cluster), new ComposeNames(options, manager, tunnel), audit,
            manager, router);
        options.Node.ForwardedApi = http => router.HandleForwardedAsync(ForwardedCaller.Take(http, manager()));
        application.UseWebSockets();
        var proxies = new ProxySocket(options, cluster, router);
        var cutting = new CancellationTokenSource();
        var execs = new ExecStreams(Path.ChangeExtension(options.SocketPath, "execs"), cutting.Token);
        application.Run(http =>
        {
            http.Features.Set(execs);
            return ProxySocket.HasReceived(http) ? proxies.HandleAsync(http) : gate.HandleAsync(http);
        });
        await application.StartAsync(cancellationToken);
        foreach (var socket in sockets)
        {
            if (options.SocketGroup is { } group)
            {
                FileNodes.ChangeOwner(socket, KeepOwner, group);
            }

            File.SetUnixFileMode(socket, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
        }

        var stopping = new CancellationTokenSource();
        var pump = new StoreEventPump(() => manager()?.Store, () => options.Node.ManagerChanged, options.Events, options.Time)
        {
            Features = [.. options.Features.Select(entry => entry.Feature).OfType<DaemonFeature>()],
        };
        return new EngineApiServer(application, pump.RunAsync(stopping.Token), stopping, sockets, tunnel)
        {
            DrainTimeout = options.DrainTimeout,
            Cutting = cutting,
            Execs = execs,
        };
    }

    /// <summary>The socket, beside the API's own, at which managers' tunnels end. It serves only what managers may ask of a node.</summary>
    public static string TunnelSocketBeside(string socketPath) => Path.ChangeExtension(socketPath, "node");

    /// <summary>Stops: open requests are cut off after the drain timeout, and the sockets that it bound are removed.</summary>
    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        Cutting.CancelAfter(DrainTimeout);
        await application.StopAsync(Cutting.Token);
        await application.DisposeAsync();
        await events;
        stopping.Dispose();
        Cutting.Dispose();
        Execs.Dispose();
        tunnel?.Dispose();
        foreach (var socket in sockets)
        {
            File.Delete(socket);
        }
    }

    private static EndPoint EndPointOf(ApiListener listener, EngineApiOptions options) =>
        listener.EndPoint is UnixDomainSocketEndPoint unix && options.BoundSockets.TryGetValue(unix.ToString(), out var bound)
            ? new FileHandleEndPoint((ulong)bound.DangerousGetHandle(), Microsoft.AspNetCore.Connections.FileHandleType.Auto)
            : listener.EndPoint;

    private static void ReplaceStaleSocket(string path)
    {
        if (!File.Exists(path))
        {
            return;
        }

        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException)
        {
            File.Delete(path);
            return;
        }

        throw new IOException($"Another process serves {path}: stop it or use another socket.");
    }
}
