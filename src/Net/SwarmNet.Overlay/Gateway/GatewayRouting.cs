using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Gateway;

/// <summary>
/// Keeps packets to a gateway's subnet in the main table while the host sends everything, or a range around that subnet, to another one.
/// A VPN does so with <c>ip rule add lookup 52</c>, and its routes would take the replies to containers. Other hosts get no rule.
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
        RuleEntry? first = rules.FirstOrDefault(rule => TakesAllOf(subnet, rule) && !IsHarmless(rule));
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
    private static bool IsHarmless(RuleEntry rule) =>
        rule is { Protocol: RoutingEntry.KernelProtocol } and ({ Table: not RouteEntry.MainTable } or { To: not null });

    /// <summary>A VPN may exempt its own packets, by <c>not fwmark</c>.</summary>
    private static bool TakesAllOf(IPNetwork subnet, RuleEntry rule) =>
        (rule.To is not { } to || rule.IsInverted != HostRoutes.Covers(to, subnet)) && rule is
    {
        Priority: > 0, Action: RuleAction.Lookup, Table: not RoutingEntry.LocalTable, UsesVrfTable: false,
        From: null, InInterface: null, OutInterface: null,
    } and ({ IsInverted: true } or { Mark: null, Users: null, IpProtocol: 0, SourcePorts: null, DestinationPorts: null });
}
