using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.WireGuard;

/// <summary>
/// Sends the mesh's traffic to its link. Rules select it by port, so the host's other traffic to the same peers keeps its routes.
/// </summary>
internal static class MeshRouting
{
    // Two tables, because their routes give packets different source addresses.
    private const uint PortTable = 0x5747;
    private const uint MemberTable = 0x5748;
    private const uint UsualPriority = 90;

    private static readonly IPNetwork _everywhere = new(IPAddress.Any, 0);

    /// <summary>Takes the traffic while the link is missing, which would otherwise follow the main table in clear text.</summary>
    private static readonly RouteEntry _blackhole =
        new() { Destination = _everywhere, Table = PortTable, RouteType = RouteType.Blackhole, Priority = 1 };

    /// <summary>Makes the rules those of a mode; null removes them and the routes.</summary>
    public static void SetRules(Rtnetlink links, PeerMeshOptions options, PeerMeshMode? mode)
    {
        ILookup<bool, RuleEntry> rules = links.GetRules().ToLookup(static rule => rule.Table is PortTable or MemberTable);

        // Ahead of every other rule. wg-quick, for one, puts its catch-all just before the first rule that it finds.
        uint priority = rules[false].Where(static rule => rule.Priority > 2).Select(static rule => rule.Priority - 1)
            .Append(UsualPriority).Min();
        List<RuleEntry> wanted = mode is null ? [] : [.. Rules(options, mode.Value, priority)];
        if (wanted.Count == rules[true].Count() && wanted.TrueForAll(rules[true].Contains))
        {
            return;
        }

        var batch = new RtnetlinkBatch();
        _ = mode is null ? batch.DeleteRoute(_blackhole, ignoreMissing: true) : batch.ReplaceRoute(_blackhole);
        wanted.ForEach(rule => batch.EnsureRule(rule));
        links.Execute(rules[true].Except(wanted).Aggregate(batch, static (all, rule) => all.DeleteRule(rule, ignoreMissing: true)));
    }

    public static void SetRoutes(Rtnetlink links, int link, IPAddress own, IPAddress? source)
    {
        var members = new RouteEntry { Destination = MeshAddresses.All, Link = link, Source = own, Table = MemberTable };
        var ports = new RouteEntry { Destination = _everywhere, Link = link, Source = source, Table = PortTable };
        foreach (RouteEntry route in (RouteEntry[])[_blackhole, members, ports])
        {
            if (!links.GetRoutes(route.Table).Any(other => other.Destination == route.Destination && other.Priority == route.Priority
                && Equals(other.Source, route.Source) && (route.Link == 0 || other.Link == link)))
            {
                links.Execute(new RtnetlinkBatch().ReplaceRoute(route));
            }
        }
    }

    private static IEnumerable<RuleEntry> Rules(PeerMeshOptions options, PeerMeshMode mode, uint priority)
    {
        // systemd-networkd removes the rules of all owners but the kernel.
        var rule = new RuleEntry { Priority = priority, Table = MemberTable, Protocol = RoutingEntry.KernelProtocol };
        yield return rule with { To = MeshAddresses.All };
        foreach (TunneledPort port in options.Ports.Where(port => port.Port > 0 && mode != PeerMeshMode.Accept))
        {
            RuleEntry own = rule with { Priority = priority - 1, Table = PortTable, InInterface = "lo", IpProtocol = (byte)port.Protocol };
            yield return own with { DestinationPorts = (port.Port, port.Port) };
            if (port.Protocol == ProtocolType.Tcp)
            {
                yield return own with { SourcePorts = (port.Port, port.Port) };
            }
        }
    }
}
