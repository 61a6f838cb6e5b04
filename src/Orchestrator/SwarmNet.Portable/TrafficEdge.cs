namespace SwarmNet.Agent.Network.Traffic;

/// <summary>Who opens connections to whom.</summary>
/// <param name="From">A service's id, or <see cref="Outside"/>.</param>
/// <param name="To">Likewise, or an address in the lists of egress and denials.</param>
/// <param name="Protocol"><c>tcp</c>, <c>udp</c> or <c>sctp</c>.</param>
/// <param name="Port">The port that the client asked for; 0 = all that are not listed.</param>
/// <param name="Connections">Answered flows that connection tracking knows: open ones, and those that ended a short while ago.</param>
public sealed record TrafficEdge(string From, string To, string Protocol, ushort Port, long Connections)
{
    /// <summary>Whatever is no task of a service.</summary>
    public const string Outside = "outside";

    /// <summary>The protocol of a denial that has no port, such as ICMP.</summary>
    public const string OtherProtocol = "other";

    /// <summary>Ports listed for one pair and protocol: tasks choose them.</summary>
    public const int MaxPorts = 16;

    /// <summary>Edges of a node, and of a swarm.</summary>
    public const int MaxEdges = 4096;

    /// <summary>Adds up equal edges and keeps the bounds; the busiest come first.</summary>
    public static IReadOnlyList<TrafficEdge> Merge(IEnumerable<TrafficEdge> edges) =>
    [
        .. Sum(Sum(edges).GroupBy(edge => (edge.From, edge.To, edge.Protocol))
            .SelectMany(pair => pair.OrderBy(edge => edge.Port == 0).Select((edge, rank) => rank < MaxPorts ? edge : edge with { Port = 0 }))).Take(MaxEdges),
    ];

    /// <summary>Null for an IP protocol without ports.</summary>
    internal static string? NameOf(byte protocol) => protocol switch
    {
        6 => "tcp",
        17 => "udp",
        132 => "sctp",
        _ => null,
    };

    private static IEnumerable<TrafficEdge> Sum(IEnumerable<TrafficEdge> edges) => edges
        .AggregateBy(edge => edge with { Connections = 0 }, 0L, (sum, edge) => sum + edge.Connections)
        .Select(sum => sum.Key with { Connections = sum.Value })
        .OrderByDescending(edge => edge.Connections);
}
