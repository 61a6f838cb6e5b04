using System.Net;
using System.Runtime.InteropServices;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The routing half of a <see cref="ReturnPath"/>: what is sent from the ingress address leaves by the ingress interface. A next hop that nobody is stands for
/// "the host that was asked"; with routing rules each host has a table of its own, which its mark selects.
/// </summary>
internal sealed class ReturnRoutes(ReturnPathOptions options, Rtnetlink links)
{
    /// <summary>Ethernet address of the next hop that stands for the host that was asked.</summary>
    public static readonly MacAddress AskedMac = new(0x02, 0, 0, 0, 0, 0xfe);

    // Any number that others do not use; ip-rule(8) shows it. Before table main (32766), and marks before sources.
    public const uint Table = 0x5357;
    public const uint SourcePriority = 21_336;
    private const uint MarkPriority = 21_335;
    private static readonly IPAddress _asked = IPAddress.Parse("169.254.255.254");
    private static readonly IPNetwork _everywhere = new(IPAddress.Any, 0);

    private HashSet<IPAddress> _entries = [];
    private int _link;

    /// <summary>Whether the interface is still the one that this was built for.</summary>
    public bool IsThere => links.FindLink(options.InterfaceName)?.Index == _link;

    /// <summary>Index of the interface.</summary>
    public int Link => _link;

    /// <summary>The bits in which the addresses of a subnet agree.</summary>
    public static uint MaskOf(IPv4Prefix subnet) => subnet.Length == 0 ? 0 : uint.MaxValue << (32 - subnet.Length);

    public void Build()
    {
        _link = links.FindLink(options.InterfaceName)?.Index
            ?? throw new OverlayException($"There is no interface {options.InterfaceName} in {options.Namespace.Path}.");
        foreach (RuleEntry rule in links.GetRules().Where(static rule => rule.Mark is { } mark && rule == MarkRule(Address(mark))))
        {
            _entries.Add(Address(rule.Mark!.Value));
        }

        Change([], Wanted(_entries));
    }

    public void SetEntries(IReadOnlyCollection<IPAddress> entries)
    {
        if (!_entries.SetEquals(entries))
        {
            Change(Wanted(_entries), Wanted(entries));
            _entries = [.. entries];
        }
    }

    /// <summary>Puts back what is not there, unless it shall only be named.</summary>
    public List<Repair> Repair(bool inspectOnly) =>
        RoutingEntry.Table(() => Wanted(_entries), () => [.. links.GetNeighbours(_link), .. links.GetRoutes(_entries.Count == 0 ? Table : 0), .. links.GetRules()], batch => links.Execute(batch)).Repair(inspectOnly);

    public void Delete()
    {
        Change(Wanted(_entries), []);
        _entries = [];
    }

    private void Change(Entries<RoutingEntry> before, Entries<RoutingEntry> after) => links.Execute(RoutingEntry.Encode(before.DifferencesFrom(after)));

    private Entries<RoutingEntry> Wanted(IReadOnlyCollection<IPAddress> entries) =>
        [AskedNeighbour(), SubnetRoute(), AskedRoute(), SourceRule(), .. entries.Select(EntryRoute), .. entries.Select(MarkRule)];

    private NeighbourEntry AskedNeighbour() => new() { Link = _link, Address = _asked, LinkLayerAddress = AskedMac };

    private RouteEntry SubnetRoute() => new() { Destination = new IPNetwork(options.Subnet.Network, options.Subnet.Length), Link = _link, Table = Table };

    private RouteEntry AskedRoute() => new() { Destination = _everywhere, Gateway = _asked, Link = _link, Table = Table, OnLink = true };

    private RouteEntry EntryRoute(IPAddress entry) => new() { Destination = _everywhere, Gateway = entry, Link = _link, Table = entry.ToUInt32(), OnLink = true };

    private RuleEntry SourceRule() => new() { Priority = SourcePriority, Table = Table, From = new IPNetwork(options.Address, 32) };

    private static RuleEntry MarkRule(IPAddress entry) => new() { Priority = MarkPriority, Table = entry.ToUInt32(), Mark = Mark(entry) };

    /// <summary>The mark of an entry host's flows: the bytes of its address, as the rules copied them out of the Ethernet address.</summary>
    private static uint Mark(IPAddress entry) => MemoryMarshal.Read<uint>(entry.GetAddressBytes());

    private static IPAddress Address(uint mark) => new(MemoryMarshal.AsBytes([mark]));
}
