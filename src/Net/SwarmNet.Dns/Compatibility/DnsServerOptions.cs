using System.Net;

namespace SwarmNet.Dns;

// These settings apply to the endpoints of DnsServer.Attach only.
public sealed partial record DnsServerOptions
{
    /// <summary>The address that each <see cref="DnsEndpoint"/> listens on, at a port that the kernel chooses.</summary>
    [Obsolete("Pass the address to DnsServer.Start or NamespaceDnsServer.Listen.")]
    public IPAddress ListenAddress { get; init; } = new([127, 0, 0, 11]);

    /// <summary>The time that a <see cref="DnsEndpoint"/> allows for each upstream server. All together get a minute at most.</summary>
    [Obsolete("Use DnsForwarderOptions.Timeout.")]
    public TimeSpan UpstreamTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Forwarded queries in flight for each <see cref="DnsEndpoint"/>; more are answered with REFUSED.</summary>
    [Obsolete("Use DnsForwarderOptions.MaxPendingQuestions.")]
    public int MaxForwardsPerEndpoint { get; init; } = 1024;

    /// <summary>Open TCP connections for each <see cref="DnsEndpoint"/>, at least 1.</summary>
    [Obsolete("Use MaxTcpConnections.")]
    public int MaxTcpConnectionsPerEndpoint { get; init; } = 128;

    /// <summary>Seeds the order of the addresses in the answers of a <see cref="DnsEndpoint"/>; null for a random seed.</summary>
    [Obsolete("Pass a seed to DnsExchange, and use DnsResponder.")]
    public ulong? Seed { get; init; }
}
