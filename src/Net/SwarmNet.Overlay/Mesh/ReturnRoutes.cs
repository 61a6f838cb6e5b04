using System.Net;
using System.Runtime.InteropServices;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The routing half of a <see cref="ReturnPath"/>: what is sent from the ingress address leaves by the ingress interface. Without a mark it
/// goes straight to its destination. With one it goes to a next hop that stands for "the host that was asked"; with routing rules each host
/// has a table of its own, which its mark selects. Nothing depends on the overlay's subnets.
/// </summary>
internal sealed class ReturnRoutes(ReturnPathOptions options, Rtnetlink links, int link, ReturnPathMode mode, ReturnMemory memory)
{
    /// <summary>Ethernet address of the next hop that stands for the host that was asked.</summary>
    public static readonly MacAddress AskedMac = new(0x02, 0, 0, 0, 0, 0xfe);

    /// <summary>Its IPv4 address.</summary>
    public static readonly IPAddress Asked = IPAddress.Parse("169.254.255.254");

    // Any numbers that others do not use; ip-rule(8) shows them. Before table main (32766), and marks before sources.
    public const uint Table = 0x5357;
    public const uint UnmarkedPriority = 21_334;
    public const uint SourcePriority = 21_336;
    public const uint MarkPriority = 21_335;
    private const uint DirectTable = 0x5358;

    // RTPROT_* of the routes to neighbours, by which a later process knows them; unassigned in linux/rtnetlink.h.
    private const byte NeighbourProtocol = 83;
    private const byte Broadcast = 3; // RTN_BROADCAST

    private static readonly IPNetwork _everywhere = new(IPAddress.Any, 0);

    private HashSet<IPAddress> _entries = [];
    private IReadOnlyDictionary<IPAddress, int> _mtus = new Dictionary<IPAddress, int>();

    // Null = the interface's own subnet.
    private IReadOnlyList<IPNetwork>? _neighbours;

    /// <summary>Whether the interface is still the one that this was built for.</summary>
    public bool IsThere => links.FindLink(options.InterfaceName)?.Index == link;

    private bool BypassesLocalTable => memory == ReturnMemory.Sockets;

    public void Build()
    {
        foreach (RuleEntry rule in links.GetRules().Where(static rule => rule.Mark is { } mark && rule == MarkRule(Address(mark))))
        {
            _entries.Add(Address(rule.Mark!.Value));
        }

        Change([], Wanted());
        RemoveReplaced();
    }

    /// <param name="entries">The entry hosts that get a routing table of their own.</param>
    /// <param name="mtus">Of the entry hosts and neighbours whose MTU is less than the interface's.</param>
    /// <returns>Whether anything has changed.</returns>
    public bool SetEntries(IReadOnlyCollection<IPAddress> entries, IReadOnlyDictionary<IPAddress, int> mtus)
    {
        if (_entries.SetEquals(entries) && _mtus.Count == mtus.Count && _mtus.All(mtus.Contains))
        {
            return false;
        }

        Entries<RoutingEntry> before = Wanted();
        (_entries, _mtus) = ([.. entries], mtus.ToDictionary());
        Change(before, Wanted());
        return true;
    }

    public void SetNeighbours(IReadOnlyList<IPNetwork> neighbours)
    {
        if (_neighbours?.SequenceEqual(neighbours) == true)
        {
            return;
        }

        bool isFirst = _neighbours is null;
        Entries<RoutingEntry> before = [.. NeighbourRoutes()];
        _neighbours = [.. neighbours];
        Change(before, [.. NeighbourRoutes()]);
        if (isFirst)
        {
            RemoveReplaced();
        }
    }

    /// <summary>Puts back what is not there, unless it shall only be named.</summary>
    public List<Repair> Repair(bool inspectOnly)
    {
        List<Repair> repairs = RoutingEntry.Table(Wanted, Observe, batch => links.Execute(batch)).Repair(inspectOnly);
        if (!inspectOnly)
        {
            RemoveReplaced();
        }

        return repairs;

        Entries<RoutingEntry> Observe() => [.. RoutingEntry.FindNeighbour(links, link, Asked), .. links.GetRoutes(0), .. links.GetRules()];
    }

    public void Delete()
    {
        Entries<RoutingEntry> left = [LocalTableBypass.KernelRule(isIPv6: false)];
        if (_neighbours is not null)
        {
            left.Add(new RouteEntry { Destination = new IPNetwork(options.Subnet.Network, options.Subnet.Length), Link = link });
        }

        Change(Wanted(), left);
        (_entries, _neighbours) = ([], null);
    }

    public static RuleEntry MarkRule(IPAddress entry) => new() { Priority = MarkPriority, Table = entry.ToUInt32(), Mark = Mark(entry) };

    /// <summary>The mark of an entry host's flows: the bytes of its address, as the rules copied them out of the Ethernet address.</summary>
    private static uint Mark(IPAddress entry) => MemoryMarshal.Read<uint>(entry.GetAddressBytes());

    private static IPAddress Address(uint mark) => new(MemoryMarshal.AsBytes([mark]));

    private void Change(Entries<RoutingEntry> before, Entries<RoutingEntry> after) =>
        links.Execute(RoutingEntry.Encode(before.DifferencesFrom(after)));

    /// <summary>
    /// Removes what the kernel makes by itself, or an earlier process made, and would take precedence over what is wanted.
    /// </summary>
    private void RemoveReplaced()
    {
        Entries<RoutingEntry> wanted = Wanted();
        Entries<RoutingEntry> replaced =
        [
            .. links.GetRoutes(0).Where(route => route.Link == link && IsReplaced(route) && !wanted.Contains(route)),
            .. links.GetRules().Where(rule => BypassesLocalTable && rule == LocalTableBypass.KernelRule(isIPv6: false)),
        ];
        Change(replaced, []);

        bool IsReplaced(RouteEntry route) => route.Table switch
        {
            Table or DirectTable => route.Destination.BaseAddress.AddressFamily == options.Address.AddressFamily,
            RoutingEntry.LocalTable => _neighbours is not null && route.Type == Broadcast,
            RouteEntry.MainTable =>
                _neighbours is not null && (route.Protocol == NeighbourProtocol || RoutingEntry.IsOfAddress(route, link)),
            _ => false,
        };
    }

    private Entries<RoutingEntry> Wanted()
    {
        var direct = new RouteEntry { Destination = _everywhere, Link = link, Table = DirectTable };
        RouteEntry marked = mode == ReturnPathMode.EgressHook
            ? direct with { Table = Table, Gateway = Asked, OnLink = true }
            : direct with { Table = Table };
        var source = new RuleEntry { Priority = SourcePriority, Table = Table, From = new IPNetwork(options.Address, 32) };
        return
        [
            new NeighbourEntry { Link = link, Address = Asked, LinkLayerAddress = AskedMac },
            direct,

            // With routing rules, a mark that no rule knows is that of a neighbour which shows its own address.
            marked,
            .. NarrowRoutes(marked),
            .. NarrowRoutes(direct),
            source with { Priority = UnmarkedPriority, Table = DirectTable, Mark = 0 },
            source,
            .. BypassesLocalTable ? LocalTableBypass.Rules(options.Address) : [],
            .. _entries.Select(entry =>
                direct with { Table = entry.ToUInt32(), Gateway = marked.Gateway ?? entry, OnLink = true, Metrics = MtuOf(entry) }),
            .. _entries.Select(MarkRule),
            .. NeighbourRoutes(),
        ];
    }

    private RouteMetrics? MtuOf(IPAddress address) => RoutingEntry.Mtu(_mtus.GetValueOrDefault(address));

    private IEnumerable<RouteEntry> NarrowRoutes(RouteEntry like) =>
        _mtus.Keys.Select(address => like with { Destination = new IPNetwork(address, 32), Metrics = MtuOf(address) });

    private IEnumerable<RouteEntry> NeighbourRoutes()
    {
        var route = new RouteEntry { Destination = _everywhere, Link = link, Protocol = NeighbourProtocol };
        return _neighbours is not { } neighbours ? [] : NarrowRoutes(route)
            .Where(narrow => neighbours.Any(prefix => prefix.Contains(narrow.Destination.BaseAddress)))
            .UnionBy(neighbours.Select(prefix => route with { Destination = prefix }), static each => each.Destination);
    }
}
