using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace SwarmNet.Features.Metrics;

/// <summary>Serves the meters of all SwarmNet packages and of the runtime to Prometheus at <c>/metrics</c>, and nothing else: anybody who reaches it may ask.</summary>
internal static class MetricsServer
{
    /// <summary>Further connections are closed at once.</summary>
    public const int MaxConnections = 64;

    /// <summary>Serves until the result is disposed of. Throws <see cref="IOException"/> when the address is taken or not this host's.</summary>
    public static async Task<IAsyncDisposable> StartAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.MaxRequestBodySize = 0;
            kestrel.Listen(address, listen => listen.Protocols = HttpProtocols.Http1);
        });
        builder.Services.AddSingleton(services => new ScrapeEndpoint(services));
        var application = builder.Build();
        application.Run(application.Services.GetRequiredService<ScrapeEndpoint>().AnswerAsync);
        try
        {
            await application.StartAsync(cancellationToken);
            return application;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await application.DisposeAsync();
            throw new IOException($"metrics-addr {address} cannot be listened on ({e.GetBaseException().Message}): choose an address of this host and a free port", e);
        }
    }
}
