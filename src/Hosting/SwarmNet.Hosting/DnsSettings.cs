using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;

namespace SwarmNet.Hosting;

/// <summary>The configuration section of a DNS server, read and checked, with its zones loaded.</summary>
internal sealed class DnsSettings
{
    private const int DnsPort = 53;

    public DnsSettings(IConfiguration section, bool hasHandler, ILogger logger)
    {
        Reader = new(section);
        IPEndPoint? listen = Reader.Read<IPEndPoint?>("Listen", null, text => SettingsReader.ParseEndPoint(text, DnsPort));
        Forwarders = Reader.List("Forwarders", text => SettingsReader.ParseEndPoint(text, DnsPort));
        Clients = Reader.List("Clients", text => IPNetwork.Parse(text)) is [_, ..] clients ? clients : DnsForwarderOptions.PrivateClients;
        IReadOnlyList<SettingsReader> zones = Reader.Sections("Zones");
        Options = Read(Reader, new() { IsRecursionAvailable = Forwarders.Count > 0, Logger = logger });
        Zones = [.. zones.Select(ReadZone).OfType<DnsZone>().OrderByDescending(zone => zone.Origin.Wire.Length)];
        Reader.Require("Listen", listen is not null, "an address with an optional port, such as 127.0.0.1:5353");
        Reader.Require("Zones", hasHandler || zones.Count + Forwarders.Count > 0, "zones with Origin and File, or set Forwarders");
        Reader.Check<DnsServerOptions>();
        Listen = listen!;
    }

    public SettingsReader Reader { get; }

    public IPEndPoint Listen { get; }

    public IReadOnlyList<IPEndPoint> Forwarders { get; }

    /// <summary>Whose questions are forwarded.</summary>
    public IReadOnlyList<IPNetwork> Clients { get; }

    /// <summary>Each comes before the one that it is below.</summary>
    public IReadOnlyList<DnsZone> Zones { get; }

    public DnsServerOptions Options { get; }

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
}
