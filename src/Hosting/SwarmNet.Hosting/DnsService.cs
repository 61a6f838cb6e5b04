using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;

namespace SwarmNet.Hosting;

/// <summary>Owns a DNS server that asks the program's handler, then the configured zones, then the forwarders.</summary>
internal sealed class DnsService : BackgroundService, IHealthCheck
{
    private const int DnsPort = 53;

    private readonly DnsForwarder? _forwarder;

    public DnsService(IConfiguration section, IDnsHandler? handler, ILogger logger)
    {
        SettingsReader settings = new(section);
        IPEndPoint? listen = settings.Read<IPEndPoint?>("Listen", null, text => SettingsReader.ParseEndPoint(text, DnsPort));
        IReadOnlyList<IPEndPoint> forwarders = settings.List("Forwarders", text => SettingsReader.ParseEndPoint(text, DnsPort));
        IReadOnlyList<SettingsReader> zones = settings.Sections("Zones");
        DnsServerOptions options = Read(settings, new() { IsRecursionAvailable = forwarders.Count > 0, Logger = logger });

        // A zone must come before the one that it is below.
        List<IDnsHandler> handlers = handler is null ? [] : [handler];
        handlers.AddRange(zones.Select(ReadZone).OfType<DnsZone>().OrderByDescending(zone => zone.Origin.Wire.Length));
        settings.Require("Listen", listen is not null, "an address with an optional port, such as 127.0.0.1:5353");
        settings.Require("Zones", handler is not null || zones.Count + forwarders.Count > 0, "zones with Origin and File, or set Forwarders");
        settings.Check<DnsServerOptions>();
        try
        {
            if (forwarders.Count > 0)
            {
                handlers.Add(new DnsCache(_forwarder = new DnsForwarder(forwarders, new() { Logger = logger })));
            }

            Server = DnsServer.Start(listen!, DnsHandler.Chain(handlers), options);
        }
        catch (ArgumentException error)
        {
            throw settings.Refused<DnsServerOptions>(error);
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

    private static DnsServerOptions Read(SettingsReader settings, DnsServerOptions options) => options with
    {
        CookieSecret = settings.Read(nameof(options.CookieSecret), options.CookieSecret, text => Convert.FromBase64String(text)),
        UdpPayloadSize = settings.Value(nameof(options.UdpPayloadSize), options.UdpPayloadSize),
        IsRecursionAvailable = settings.Value(nameof(options.IsRecursionAvailable), options.IsRecursionAvailable),
        RequireCookies = settings.Value(nameof(options.RequireCookies), options.RequireCookies),
        MaxPendingQuestions = settings.Value(nameof(options.MaxPendingQuestions), options.MaxPendingQuestions),
        MaxTcpConnections = settings.Value(nameof(options.MaxTcpConnections), options.MaxTcpConnections),
        MaxPipelinedQuestions = settings.Value(nameof(options.MaxPipelinedQuestions), options.MaxPipelinedQuestions),
        TcpIdleTimeout = settings.Time(nameof(options.TcpIdleTimeout), options.TcpIdleTimeout),
    };

    private static DnsZone? ReadZone(SettingsReader settings)
    {
        DnsZone? zone = settings.Read<DnsZone?>("Origin", null, text => new DnsZone(text));
        string file = settings.Read("File", "");
        settings.Require("Origin", zone is not null, "the zone's name");
        settings.Require("File", file.Length > 0, "the path of a zone file");
        return zone is null || file.Length == 0 ? null : settings.Try(zone, () =>
        {
            zone.Load(file);
            return zone;
        });
    }

    private async Task CloseAsync()
    {
        await Server.DisposeAsync().ConfigureAwait(false);
        if (_forwarder is not null)
        {
            await _forwarder.DisposeAsync().ConfigureAwait(false);
        }
    }
}
