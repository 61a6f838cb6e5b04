using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>
/// Keeps packets to a gateway's subnet in the main table while the host sends everything to another one, as a VPN does with
/// <c>ip rule add lookup 52</c>. That table's default route would take the replies to containers. Other hosts get no rule.
/// </summary>
internal static class GatewayRouting
{
    /// <summary>Adds, moves or removes the rule, as the host's own rules require now.</summary>
    public static void Follow(Rtnetlink links, IPNetwork subnet) => Write(links, subnet, isWanted: true);

    public static void Remove(Rtnetlink links, IPNetwork subnet) => Write(links, subnet, isWanted: false);

    private static void Write(Rtnetlink links, IPNetwork subnet, bool isWanted)
    {
        bool isIPv6 = subnet.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6;
        IReadOnlyList<RuleEntry> rules = ReplyRouting.ReadRules(links, isIPv6);
        var own = new RuleEntry { IsIPv6 = isIPv6, To = subnet, Protocol = RoutingEntry.KernelProtocol };
        List<RuleEntry> wanted = [];
        RuleEntry? first = rules.FirstOrDefault(rule => TakesEverything(rule) && !IsHarmless(rule));
        if (isWanted && first is { Table: not RouteEntry.MainTable })
        {
            wanted.Add(own with { Priority = first.Priority - 1 });
        }

        var entries = new ManagedEntries<RoutingEntry>(
            () => [.. wanted],
            () => [.. rules.Where(rule => rule == own with { Priority = rule.Priority })],
            differences => links.Execute(RoutingEntry.Encode(differences)));
        entries.Repair(inspectOnly: false);
    }

    /// <summary>The kernel's own tables and those of a WireGuard mesh have no route that would cover the subnet.</summary>
    private static bool IsHarmless(RuleEntry rule) => rule is { Protocol: RoutingEntry.KernelProtocol, Table: not RouteEntry.MainTable };

    /// <summary>A VPN may exempt its own packets, by <c>not fwmark</c>.</summary>
    private static bool TakesEverything(RuleEntry rule) => rule is
    {
        Priority: > 0, Action: RuleAction.Lookup, Table: not RoutingEntry.LocalTable, UsesVrfTable: false,
        From: null, To: null, InInterface: null, OutInterface: null,
    } and ({ IsInverted: true } or { Mark: null, Users: null, IpProtocol: 0, SourcePorts: null, DestinationPorts: null });
}
