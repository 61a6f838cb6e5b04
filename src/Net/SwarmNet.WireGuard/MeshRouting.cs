using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;

namespace SwarmNet.WireGuard;

/// <summary>
/// Sends the mesh's traffic to its link. Rules select it by port, so the host's other traffic to the same peers keeps its routes.
/// </summary>
internal static class MeshRouting
{
    // Two tables, because their routes give packets different source addresses.
    private const uint PortTable = 0x5747;
    private const uint MemberTable = 0x5748;
    private const uint UsualPriority = 90;
    private const uint AfterDefaultTable = 32_768;

    private static readonly IPNetwork _everywhere = new(IPAddress.Any, 0);

    /// <summary>Only its route is looked up, which is the default one (RFC 5737).</summary>
    private static readonly IPAddress _anyHost = IPAddress.Parse("192.0.2.1");

    /// <summary>Takes the traffic while the link is missing, which would otherwise follow the main table in clear text.</summary>
    private static readonly RouteEntry _blackhole = new()
    {
        Destination = _everywhere,
        Table = PortTable,
        RouteType = RouteType.Blackhole,
        Priority = 1,
        RouteProtocol = RouteProtocol.Kernel, // systemd-networkd removes other routes that have no link
    };

    /// <summary>Makes the rules those of a mode; null removes them and the routes.</summary>
    public static void SetRules(Rtnetlink links, PeerMeshOptions options, PeerMeshMode? mode)
    {
        ILookup<bool, RuleEntry> rules = links.GetRules().ToLookup(static rule => rule.Table is PortTable or MemberTable);

        // Ahead of every other rule. wg-quick, for one, puts its catch-all just before the first rule that it finds.
        uint priority = rules[false].Where(static rule => rule.Priority > 2).Select(static rule => rule.Priority - 1)
            .Append(UsualPriority).Min();
        List<RuleEntry> wanted = mode is null ? [] : [.. Rules(options, mode.Value, priority, HasDefaultRoute(links))];
        if (wanted.Count == rules[true].Count() && wanted.TrueForAll(rules[true].Contains))
        {
            return;
        }

        var batch = new RtnetlinkBatch();
        RouteEntry ofAnyOwner = _blackhole with { Protocol = 0 };
        _ = mode is null ? batch.DeleteRoute(ofAnyOwner, ignoreMissing: true) : batch.ReplaceRoute(_blackhole);
        wanted.ForEach(rule => batch.EnsureRule(rule));
        links.Execute(rules[true].Except(wanted).Aggregate(batch, static (all, rule) => all.DeleteRule(rule, ignoreMissing: true)));
    }

    /// <summary>The link of the mesh that the host has; null if it has none, or that link is gone.</summary>
    public static string? FindLink(Rtnetlink links) =>
        links.GetRoutes(MemberTable).Select(route => links.FindLink(route.Link)?.Name).FirstOrDefault();

    public static void SetRoutes(Rtnetlink links, int link, IPAddress own, IPAddress? source)
    {
        var members = new RouteEntry { Destination = MeshAddresses.All, Link = link, Source = own, Table = MemberTable };
        var ports = new RouteEntry { Destination = _everywhere, Link = link, Source = source, Table = PortTable };
        foreach (RouteEntry route in (RouteEntry[])[_blackhole, members, ports])
        {
            if (!links.GetRoutes(route.Table).Any(other => other.Destination == route.Destination && other.Priority == route.Priority
                && other.Protocol == route.Protocol && Equals(other.Source, route.Source) && (route.Link == 0 || other.Link == link)))
            {
                links.Execute(new RtnetlinkBatch().ReplaceRoute(route));
            }
        }
    }

    private static IEnumerable<RuleEntry> Rules(PeerMeshOptions options, PeerMeshMode mode, uint priority, bool hasDefaultRoute)
    {
        // systemd-networkd removes the rules of all owners but the kernel.
        var rule = new RuleEntry { Priority = priority, Table = MemberTable, Protocol = (byte)RouteProtocol.Kernel };
        yield return rule with { To = MeshAddresses.All };

        // A peer's NAT may map its WireGuard port to one that is carried. WireGuard's own packets skip the rules for those.
        yield return rule with
        {
            Priority = priority - 2,
            Action = RuleAction.Goto,
            GotoPriority = priority,
            InInterface = "lo",
            IpProtocol = (byte)ProtocolType.Udp,
            SourcePorts = (options.Port, options.Port),
        };
        foreach (TunneledPort port in options.Ports.Where(port => port.Port > 0 && mode != PeerMeshMode.Accept))
        {
            RuleEntry own = rule with { Priority = priority - 1, Table = PortTable, InInterface = "lo", IpProtocol = (byte)port.Protocol };
            yield return own with { DestinationPorts = (port.Port, port.Port) };
            if (port.Protocol == ProtocolType.Tcp)
            {
                yield return own with { SourcePorts = (port.Port, port.Port) };
            }

            // Even the loose reverse path filter needs some route to the sender. It looks at ports only while a rule without "iif lo"
            // names one. That slows all routing a little, and makes the strict filter drop clear text.
            if (!hasDefaultRoute && mode == PeerMeshMode.Strict)
            {
                yield return own with { Priority = AfterDefaultTable, InInterface = null, SourcePorts = (port.Port, port.Port) };
            }
        }
    }

    private static bool HasDefaultRoute(Rtnetlink links)
    {
        try
        {
            return links.FindRoute(_anyHost) is not null;
        }
        catch (NetlinkException e) when (e.Errno is Errno.EINVAL or Errno.EACCES)
        {
            // A blackhole or prohibit route.
            return false;
        }
    }
}
