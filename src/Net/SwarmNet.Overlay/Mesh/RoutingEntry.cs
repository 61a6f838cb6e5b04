using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>An address, a neighbour, a route or a rule, which are its layers: a rule leads to a table whose routes have their next hops.</summary>
internal readonly record struct RoutingEntry : IEntry<RoutingEntry>
{
    /// <summary>RT_TABLE_LOCAL.</summary>
    public const uint LocalTable = 255;

    /// <summary>RTPROT_KERNEL.</summary>
    public const byte KernelProtocol = 2;

    /// <summary>What the kernel gives an IPv6 route that names no metric (IP6_RT_PRIO_USER).</summary>
    private const uint IPv6Priority = 1024;

    private readonly object _key;
    private readonly object _value;

    private RoutingEntry(int layer, object key, object value) => (Layer, _key, _value) = (layer, key, value);

    public static IEqualityComparer<RoutingEntry> ByKey { get; } = EqualityComparer<RoutingEntry>.Create(static (a, b) => a.Layer == b.Layer && a._key.Equals(b._key), static entry => entry._key.GetHashCode());

    public int Layer { get; }

    public static implicit operator RoutingEntry(AddressEntry address) => new(0, (address.Link, address.Address), address);

    public static implicit operator RoutingEntry(NeighbourEntry neighbour) => new(1, (neighbour.Link, neighbour.Address), neighbour);

    public static implicit operator RoutingEntry(RouteEntry route) =>
        new(2, (route.Table, route.Destination, route.From, route.Tos, route is { Priority: 0, Destination.BaseAddress.AddressFamily: AddressFamily.InterNetworkV6 } ? IPv6Priority : route.Priority), route);

    public static implicit operator RoutingEntry(RuleEntry rule) => new(3, rule, rule);

    /// <summary>Whether the kernel made this route for an IPv4 address of the link.</summary>
    public static bool IsOfAddress(RouteEntry route, int link) =>
        route is { Protocol: KernelProtocol, Destination.BaseAddress.AddressFamily: AddressFamily.InterNetwork } && route.Link == link;

    /// <summary>The metrics of a route with this MTU in bytes; none for 0.</summary>
    public static RouteMetrics? Mtu(int bytes) => bytes == 0 ? null : new RouteMetrics { MtuBytes = (uint)bytes };

    /// <summary>A neighbour as the kernel has it, or nothing.</summary>
    public static RoutingEntry[] FindNeighbour(Rtnetlink links, int link, System.Net.IPAddress address) =>
        links.FindNeighbour(link, address) is { } found ? [found] : [];

    /// <summary>Ours stand among those of others, so what is unexpected is left alone.</summary>
    public static ManagedEntries<RoutingEntry> Table(Func<Entries<RoutingEntry>> wanted, Func<Entries<RoutingEntry>> observe, Action<RtnetlinkBatch> execute) =>
        new(wanted, observe, differences => execute(Encode(differences))) { Ignores = static difference => difference.IsUnexpected };

    /// <summary>Encodes differences in their order. What is there or gone already is no error.</summary>
    public static RtnetlinkBatch Encode(IEnumerable<Difference<RoutingEntry>> differences, RtnetlinkBatch? behind = null) =>
        differences.Aggregate(behind ?? new RtnetlinkBatch(), static (batch, difference) => difference.Entry._value switch
        {
            AddressEntry address => difference.IsUnexpected ? batch.DeleteAddress(address, ignoreMissing: true) : batch.EnsureAddress(address),
            NeighbourEntry neighbour => difference.IsUnexpected ? batch.DeleteNeighbour(neighbour, ignoreMissing: true) : batch.ReplaceNeighbour(neighbour),
            RouteEntry route => difference.IsUnexpected ? batch.DeleteRoute(route, ignoreMissing: true) : batch.ReplaceRoute(route),
            var rule => difference.IsUnexpected ? batch.DeleteRule((RuleEntry)rule, ignoreMissing: true) : batch.EnsureRule((RuleEntry)rule),
        });

    public bool Satisfies(RoutingEntry wanted) => (_value, wanted._value) switch
    {
        (NeighbourEntry found, NeighbourEntry neighbour) => found.LinkLayerAddress == neighbour.LinkLayerAddress && found.State == neighbour.State,
        (RouteEntry found, RouteEntry route) => Equals(found.Gateway, route.Gateway) && found.Link == route.Link
            && (found.Metrics?.MtuBytes ?? 0) == (route.Metrics?.MtuBytes ?? 0),
        _ => true,
    };

    public override string ToString() => _value switch
    {
        AddressEntry address => $"address {address.Address}",
        NeighbourEntry neighbour => $"neighbour {neighbour.Address}",
        RouteEntry { Table: RouteEntry.MainTable } route => $"route {route.Destination}",
        RouteEntry route => $"route {route.Destination} of table {route.Table}",
        var rule => $"rule {((RuleEntry)rule).Priority} to table {((RuleEntry)rule).Table}",
    };
}
