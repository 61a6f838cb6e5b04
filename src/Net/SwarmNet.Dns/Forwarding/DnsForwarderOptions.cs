using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Dns;

/// <summary>Settings of a <see cref="DnsForwarder"/>.</summary>
public sealed record DnsForwarderOptions
{
    /// <summary>
    /// RFC 1918, RFC 6598, loopback, link-local and unique local addresses. It also has those that stand for a client in this process:
    /// <c>::/96</c> and <c>100::/64</c>.
    /// </summary>
    public static IReadOnlyList<IPNetwork> PrivateClients { get; } = Array.ConvertAll(
        ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "::/96", "100::/64",
            "fe80::/10", "fc00::/7"],
        text => IPNetwork.Parse(text));

    /// <summary>
    /// Whose questions are forwarded, or answered by a <see cref="DnsCache"/> directly above the forwarder. Others get REFUSED, because
    /// an open resolver amplifies attacks (RFC 5358). <c>::/0</c> admits everybody.
    /// </summary>
    public IReadOnlyList<IPNetwork> Clients { get; init; } = PrivateClients;

    /// <summary>For one question, with all servers and repeats; up to a minute. The default is below the 5 s that C libraries wait.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Questions that may wait, of all clients together. A client's address gets another place while it holds fewer than are free: half of them at most.</summary>
    public int MaxPendingQuestions { get; init; } = 16_384;

    /// <summary>Spells names in random case, which a forger has to guess too ("0x20"). A server that does not keep the spelling is asked again over TCP.</summary>
    public bool RandomizeCase { get; init; }

    /// <summary>Hears of the servers in use, and of those that fall silent and come back.</summary>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Of round trips and timeouts.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// Makes the unconnected UDP or TCP socket for a server, for example in another network namespace. A <see cref="SocketException"/>
    /// counts as that server's failure.
    /// </summary>
    public Func<IPEndPoint, SocketType, Socket> CreateSocket { get; init; } =
        static (server, type) => new(server.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);

    internal DnsForwarderOptions Checked() => this switch
    {
        { Timeout.TotalMinutes: <= 0 or > 1 } => throw new ArgumentException($"{nameof(Timeout)} must be above 0 and at most a minute, not {Timeout}."),
        { MaxPendingQuestions: < 1 } => throw new ArgumentException($"{nameof(MaxPendingQuestions)} must be at least 1, not {MaxPendingQuestions}."),
        _ => this,
    };
}
