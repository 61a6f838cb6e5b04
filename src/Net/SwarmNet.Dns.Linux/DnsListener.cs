namespace SwarmNet.Dns.Linux;

/// <summary>One address that a <see cref="NamespaceDnsServer"/> serves.</summary>
public sealed class DnsListener : IDisposable
{
    private readonly NamespaceDnsServer _server;
    private readonly CancellationTokenSource _closed = new();

    internal DnsListener(NamespaceDnsServer server, ulong key, DnsSockets sockets, IDnsHandler handler, bool isOneClient)
    {
        (_server, Key, Sockets) = (server, key, sockets);

        // Connections are known by their handler, which listeners may share.
        Handler = DnsHandler.From(handler.HandleAsync);
        Client = isOneClient ? new UInt128(0x0100ul << 48, key) : null;
    }

    /// <summary>Owned by this object.</summary>
    public DnsSockets Sockets { get; }

    /// <summary>As it was chosen.</summary>
    public int UdpPort => Sockets.UdpEndPoint.Port;

    /// <summary>Likewise.</summary>
    public int TcpPort => Sockets.TcpEndPoint.Port;

    /// <summary>Even: that of the UDP socket's events. The next number is the TCP socket's.</summary>
    internal ulong Key { get; }

    internal IDnsHandler Handler { get; }

    internal UInt128? Client { get; }

    internal PendingWork Pending { get; } = new();

    internal CancellationToken Closed => _closed.Token;

    /// <summary>Closes its sockets and connections, and cancels its handlers that are at work.</summary>
    public void Dispose()
    {
        _server.Remove(this);
        _ = _closed.CancelAsync();
        Sockets.Dispose();
    }
}
