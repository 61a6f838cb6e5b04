using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Networks;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Firewall;

/// <summary>Evaluates the host's firewall rules for the swarm's traffic. It sends nothing and changes nothing.</summary>
internal static class FirewallCheck
{
    /// <param name="ports">What other nodes send to this one.</param>
    /// <param name="address">This node's data path address.</param>
    /// <returns>What is blocked, and why some rules could not be read.</returns>
    public static (List<FirewallBlock> Blocks, List<string> Errors) Run(IReadOnlyList<HostPort> ports, IPAddress address)
    {
        var options = new HostEdgeOptions();
        var rules = HostFirewall.RulesOf(options);
        using var snapshot = FirewallSnapshot.Read(rules);
        using var host = Rtnetlink.Open();
        using var netfilter = NfTablesSocket.Open();
        var links = host.GetLinks().Select(link => new PacketLink(link.Name, link.Index)).ToList();
        var isIPv6 = address.AddressFamily == AddressFamily.InterNetworkV6;
        var indexes = host.GetRoutes().Where(route => route.Destination.PrefixLength == 0).Select(route => route.Link)
            .Concat(host.GetAddresses().Where(entry => entry.Address.Equals(address)).Select(entry => entry.Link)).ToHashSet();
        List<PacketLink> uplinks = [.. links.Where(link => indexes.Contains(link.Index))];
        var hasGateway = links.Exists(link => link.Name == options.GatewayBridge);
        var hasMesh6 = netfilter.FindTable(new NfTable(NfFamily.Ip6, RoutingMesh.TableName)) is not null;

        List<FirewallBlock> blocks = [];
        foreach (var firewall in uplinks.Count > 0 ? snapshot.Firewalls : [])
        {
            blocks.AddRange(ports.SelectMany(port => Input(firewall, port, uplinks, isIPv6)));
            foreach (var rule in hasGateway ? rules : [])
            {
                // The gateway's links come and go with containers, so any name with their prefix will do.
                var own = rule.Interface.EndsWith('*') ? new PacketLink(rule.Interface.Replace('*', '0'), int.MaxValue)
                    : links.Find(link => link.Name == rule.Interface);
                blocks.AddRange(own == default ? [] : Forward(firewall, rule, own, uplinks, ipv6: false));
                blocks.AddRange(own != default && rule.HasIPv6 && hasMesh6 ? Forward(firewall, rule, own, uplinks, ipv6: true) : []);
            }
        }

        return ([.. blocks.Distinct()], snapshot.Errors);
    }

    private static IEnumerable<FirewallBlock> Input(IFirewall firewall, HostPort port, List<PacketLink> uplinks, bool ipv6)
    {
        foreach (var chain in firewall.Filters(ipv6) ? firewall.InputChains : [])
        {
            var verdicts = uplinks.ConvertAll(uplink => firewall.Table.Accepts(chain, Packet.To(port, uplink, ipv6)));
            if (verdicts.Exists(accepts => accepts != true))
            {
                yield return new FirewallBlock(
                    NameOf(firewall, chain), $"{port}", firewall.CommandFor(chain, port), false, verdicts.All(accepts => accepts == false));
            }
        }
    }

    /// <summary>Only what is blocked for every address and port counts: narrower rules are the administrator's intent.</summary>
    private static IEnumerable<FirewallBlock> Forward(
        IFirewall firewall, ForwardRule rule, PacketLink own, List<PacketLink> uplinks, bool ipv6)
    {
        var isGateway = rule.Interface.EndsWith('*');
        (string Traffic, bool IsEstablished, bool IsDnat)[] kinds = (isGateway, rule.IsFrom) switch
        {
            (true, true) => [("egress", false, false)],
            (true, false) => [("egress", true, false), ("published ports", false, true)],
            (false, var isFrom) => [("published ports", isFrom, true)],
        };
        return
            from chain in firewall.Filters(ipv6) ? firewall.ForwardChains : []
            from kind in kinds
            let packet = new Packet(own, own) { IsIPv6 = ipv6, IsEstablished = kind.IsEstablished, IsDnat = kind.IsDnat }
            where uplinks.All(uplink =>
                firewall.Table.Accepts(chain, rule.IsFrom ? packet with { Out = uplink } : packet with { In = uplink }) == false)
            select new FirewallBlock(NameOf(firewall, chain), kind.Traffic, firewall.CommandFor(chain, rule), true, true);
    }

    private static string NameOf(IFirewall firewall, string chain) => $"chain {chain} of {firewall.Name}";
}
