using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Attachments;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Health;
using SwarmNet.Manager.Logs;
using SwarmNet.Manager.Raft;

namespace SwarmNet.Manager;

/// <summary>The web server behind a manager's port: HTTP/2 only, with limits that suit long streams, and the gRPC services.</summary>
internal static class ManagerHost
{
    /// <summary>Those services that belong to a term of leadership are looked up when a call comes.</summary>
    public static WebApplication Build(ManagerEndpoint endpoint, ILogger logger, Action<ListenOptions> listen)
    {
        var options = endpoint.Options;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        if (options.Loggers is not null)
        {
            builder.Services.AddSingleton(options.Loggers);
        }

        builder.Services.AddGrpc(grpc => grpc.Interceptors.Add<CallErrors>());

        // A compressed message has no bound once it is not: 4 MiB become gigabytes. Stock engines send none.
        builder.Services.PostConfigure<GrpcServiceOptions>(grpc => grpc.CompressionProviders.Clear());
        builder.Services
            .AddSingleton(new CallErrors(logger))
            .AddSingleton(new HealthService())
            .AddSingleton(new CaService(options.Store))
            .AddSingleton(new NodeCaService(options.Store, options.Certificate, options.Time))
            .AddSingleton(new ResourceAllocatorService(options.Store))
            .AddSingleton(new MembershipService(options.Store, options.Certificate))
            .AddTransient(_ => endpoint.Term.Dispatcher)
            .AddTransient(_ => endpoint.Term.Heartbeats)
            .AddTransient(_ => endpoint.Term.Logs);
        foreach (var feature in options.Store.View.Features)
        {
            feature.AddServices(builder.Services, endpoint);
        }

        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            Limit(kestrel);
            kestrel.Listen(options.ListenEndPoint, port =>
            {
                port.Protocols = HttpProtocols.Http2;
                listen(port);
            });
        });
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>, LargeBlockPool>();
        return builder.Build();
    }

    /// <summary>Maps the services: behind whatever was added to <paramref name="app"/> before.</summary>
    public static void MapServices(WebApplication app, IEnumerable<ManagerFeature> features)
    {
        app.MapGrpcService<HealthService>().WithMetadata(new ServedByFollowers());
        app.MapGrpcService<CaService>();
        app.MapGrpcService<NodeCaService>();
        app.MapGrpcService<ResourceAllocatorService>();
        app.MapGrpcService<MembershipService>();
        app.MapGrpcService<DispatcherService>();
        app.MapGrpcService<HeartbeatService>();
        app.MapGrpcService<LogBrokerService>();
        foreach (var feature in features)
        {
            feature.MapServices(app);
        }
    }

    private static void Limit(KestrelServerOptions options)
    {
        options.AddServerHeader = false;

        // The defaults end slow streams: somebody following a quiet log sends nothing for hours.
        options.Limits.MinRequestBodyDataRate = null;
        options.Limits.MinResponseDataRate = null;
        options.Limits.MaxRequestBodySize = null;
        options.Limits.MaxConcurrentConnections = null;

        // For API requests that a follower forwards. The API's own limit is larger, but this port takes unauthenticated calls.
        options.Limits.MaxRequestLineSize = options.Limits.Http2.MaxRequestHeaderFieldSize = 128 << 10;
        options.Limits.MaxRequestHeadersTotalSize += options.Limits.MaxRequestLineSize;

        // A peer that is frozen or cut off loses its streams after the sum of both.
        options.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(10);
        options.Limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(10);
        options.Limits.Http2.MaxStreamsPerConnection = 1000;

        // Streams that nobody reads, as logs whose reader has paused, must not use up the window that they share with heartbeats (RFC 9113 §5.2.2). Twice what all can
        // hold, for Kestrel gives it back by halves.
        options.Limits.Http2.InitialStreamWindowSize = 256 << 10;
        options.Limits.Http2.InitialConnectionWindowSize = 2 * options.Limits.Http2.MaxStreamsPerConnection * options.Limits.Http2.InitialStreamWindowSize;
    }

    /// <summary>Marks a service whose calls every manager answers itself, instead of passing them on to the leader.</summary>
    public sealed class ServedByFollowers;

    /// <summary>The process's signals are not the port's business.</summary>
    private sealed class NoLifetime : IHostLifetime
    {
        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
