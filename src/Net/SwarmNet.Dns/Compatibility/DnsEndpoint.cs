using System.ComponentModel;
using System.Net;

namespace SwarmNet.Dns;

/// <summary>The resolver inside one namespace. Disposing it closes its sockets and drops its forwarded queries.</summary>
[Obsolete("Use DnsListener of SwarmNet.Dns.Linux.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DnsEndpoint : IDisposable
{
    private readonly DnsServer _server;
    private readonly ZoneViewHandler _handler;

    internal DnsEndpoint(DnsServer server, ZoneViewHandler handler)
    {
        (_server, _handler) = (server, handler);
        Completion = CloseAfterServerAsync();
    }

    /// <summary>Port of the UDP socket on the listen address.</summary>
    public int UdpPort => _server.EndPoint.Port;

    /// <summary>Port of the TCP listener on the listen address.</summary>
    public int TcpPort => _server.EndPoint.Port;

    /// <summary>The names that are answered locally.</summary>
    public ZoneView Zone => _handler.Zone;

    internal Task Completion { get; }

    /// <summary>Replaces the names for all later queries.</summary>
    public void UpdateZone(ZoneView zone) => _handler.Zone = zone;

    /// <summary>Replaces the servers that other names are forwarded to, in order of preference. The first three are used.</summary>
    public void UpdateUpstreams(IReadOnlyList<IPEndPoint> upstreams) => _handler.SetUpstreams(upstreams);

    /// <inheritdoc/>
    public void Dispose()
    {
        _server.Dispose();
        Completion.GetAwaiter().GetResult();
    }

    private async Task CloseAfterServerAsync()
    {
        await _server.Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _handler.DisposeAsync().ConfigureAwait(false);
    }
}
