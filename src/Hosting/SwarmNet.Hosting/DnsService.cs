using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;

namespace SwarmNet.Hosting;

/// <summary>Owns a DNS server that asks the program's handler, then the configured zones, then the forwarders.</summary>
internal sealed class DnsService : BackgroundService, IHealthCheck
{
    private readonly DnsForwarder? _forwarder;

    public DnsService(DnsSettings settings, DnsServerOptions options, IDnsHandler? handler, ILogger logger)
    {
        List<IDnsHandler> handlers = handler is null ? [.. settings.Zones] : [handler, .. settings.Zones];
        try
        {
            if (settings.Forwarders.Count > 0)
            {
                _forwarder = new DnsForwarder(settings.Forwarders, new() { Logger = logger, Clients = settings.Clients });
                handlers.Add(new DnsCache(_forwarder));
            }

            Server = DnsServer.Start(settings.Listen, DnsHandler.Chain(handlers), options);
        }
        catch (ArgumentException error)
        {
            throw settings.Reader.Refused<DnsServerOptions>(error);
        }
    }

    public DnsServer Server { get; }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
    }

    public override void Dispose()
    {
        base.Dispose();
        CloseAsync().GetAwaiter().GetResult();
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(Server.Completion.IsCompleted
            ? HealthCheckResult.Unhealthy("The DNS server has stopped.", Server.Completion.Exception)
            : HealthCheckResult.Healthy($"Listening at {Server.EndPoint}."));

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Server.Completion.WaitAsync(stoppingToken);

    private async Task CloseAsync()
    {
        await Server.DisposeAsync().ConfigureAwait(false);
        if (_forwarder is not null)
        {
            await _forwarder.DisposeAsync().ConfigureAwait(false);
        }
    }
}
