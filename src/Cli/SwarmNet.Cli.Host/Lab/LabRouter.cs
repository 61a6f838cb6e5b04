using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Cli.Lab;

/// <summary>
/// Builds a <see cref="LabLayout"/>: a router in the lab's own network namespace, with one link to each card. As in a cloud, the router
/// answers ARP for a host's neighbours and drops packets whose source is not the card's address.
/// </summary>
internal static class LabRouter
{
    private const byte Icmp = 1;
    private const uint RulePriority = 100;

    // The client outside behaves like one with an MTU of 1500, whatever the MTU of the link to the host is.
    private const uint OutsideMssBytes = 1460;

    private static readonly NfTable _table = new(NfFamily.Ip, "lab");
    private static readonly IPNetwork _everywhere = new(IPAddress.Any, 0);

    public static void Create(LabPaths paths, LabLayout layout, int hosts)
    {
        using var ns = NetworkNamespace.Create(paths.Switch);
        ns.SetSysctl("net.ipv4.ip_forward", "1");
        ns.SetSysctl("net.ipv4.icmp_ratelimit", "0");
        foreach (var links in (string[])["all", "default"])
        {
            ns.SetSysctl($"net.ipv4.conf.{links}.rp_filter", "1");
            ns.SetSysctl($"net.ipv4.conf.{links}.send_redirects", "0");
            ns.SetSysctl($"net.ipv4.conf.{links}.proxy_arp", "1");
        }

        using var route = Rtnetlink.Open(ns);
        var addresses = new RtnetlinkBatch();
        foreach (var address in new[] { layout.Outside, layout.Resolver }.Distinct())
        {
            addresses.AddAddress(new AddressEntry { Link = route.GetLink("lo").Index, Address = address, PrefixLength = 32 });
        }

        foreach (var (_, home) in HomesOf(layout, hosts))
        {
            // The router's own replies need a route before they are translated.
            addresses.AddRoute(new RouteEntry
            {
                Destination = new IPNetwork(home.PublicAddress, 32),
                Link = route.GetLink("lo").Index,
                Metrics = new RouteMetrics { MtuBytes = OutsideMssBytes + 40 },
            });
        }

        route.Execute(addresses);
        using var nft = NfTablesSocket.Open(ns);
        nft.Execute(Rules(layout, hosts));
    }

    public static void Connect(LabPaths paths, LabLayout layout, LabNode node, int number)
    {
        using var router = NetworkNamespace.Open(paths.Switch);
        using var host = NetworkNamespace.Open($"/proc/{node.Host.Pid}/ns/net");
        if (layout.HasStrictHosts)
        {
            host.SetSysctl("net.ipv4.conf.all.rp_filter", "1");
            host.SetSysctl("net.ipv4.conf.default.rp_filter", "1");
        }

        foreach (var (index, card) in layout.CardsOf(number).Index())
        {
            var name = $"eth{index}";
            AddLink(router, LinkName(number, index), new VethPeer { Name = name, Namespace = host, Mtu = card.Mtu }, card, layout.Outside);
            Configure(host, name, card, hasDefaultRoute: index == 0);
        }
    }

    /// <summary>The router's end of a card's link: node1 for eth0, node1-eth1 for eth1.</summary>
    private static string LinkName(int number, int card) => card == 0 ? $"node{number}" : $"node{number}-eth{card}";

    private static void AddLink(NetworkNamespace router, string name, VethPeer peer, LabCard card, IPAddress outside)
    {
        using var route = Rtnetlink.Open(router);

        // The link of a host that was powered off a moment ago may still exist.
        route.Execute(new RtnetlinkBatch().DeleteLink(name, ignoreMissing: true));
        route.Execute(new RtnetlinkBatch().AddLink(new VethSpec { Name = name, Mtu = card.Mtu, Up = true, Peer = peer }));
        router.SetSysctl($"net.ipv4.neigh.{name}.proxy_delay", "0");
        var link = route.GetLink(name).Index;
        var batch = new RtnetlinkBatch().AddAddress(new AddressEntry { Link = link, Address = card.Gateway, PrefixLength = 32 });
        foreach (var address in new[] { card.Address, card.PublicAddress }.OfType<IPAddress>())
        {
            batch.AddRoute(new RouteEntry
            {
                Destination = new IPNetwork(address, 32),
                Link = link,
                Source = outside,
                Metrics = new RouteMetrics { AdvertisedMssBytes = OutsideMssBytes },
            });
        }

        route.Execute(batch);
    }

    private static void Configure(NetworkNamespace host, string name, LabCard card, bool hasDefaultRoute)
    {
        using var route = Rtnetlink.Open(host);
        var link = route.GetLink(name).Index;
        var toGateway = new RouteEntry { Destination = _everywhere, Gateway = card.Gateway, Link = link };
        var batch = new RtnetlinkBatch().SetUp("lo").SetUp(link)
            .AddAddress(new AddressEntry { Link = link, Address = card.Address, PrefixLength = LabCard.PrefixLength });
        if (hasDefaultRoute)
        {
            batch.AddRoute(toGateway);
        }

        if (card.Table is { } table)
        {
            batch.AddRoute(new RouteEntry { Destination = card.Subnet, Link = link, Table = table })
                .AddRoute(toGateway with { Table = table })
                .AddRule(new RuleEntry { Priority = RulePriority, From = new IPNetwork(card.Address, 32), Table = table });
        }

        route.Execute(batch);
    }

    private static NfTablesBatch Rules(LabLayout layout, int hosts)
    {
        var batch = new NfTablesBatch().ReplaceTable(_table)
            .AddBaseChain(_table, "forward", NfChainType.Filter, NfHook.Forward, NfPriority.Filter)
            .AddBaseChain(_table, "leave", NfChainType.Filter, NfHook.Postrouting, NfPriority.Filter);
        if (layout.DropsIcmp)
        {
            batch.AddRule(_table, "leave").Protocol(Icmp).Drop();
        }

        if (layout.Isolated is { } isolated)
        {
            batch.AddRule(_table, "forward").SourceIn(isolated).Not.DestinationIn(isolated).Drop();
            batch.AddRule(_table, "forward").Not.SourceIn(isolated).DestinationIn(isolated).Drop();
        }

        if (layout.CardsOf(1)[0].PublicAddress is not null)
        {
            AddNat(batch, layout, hosts);
        }

        foreach (var (subnet, home) in HomesOf(layout, hosts))
        {
            AddHome(batch, subnet, home);
        }

        return batch;
    }

    private static IEnumerable<(IPNetwork Subnet, LabHome Home)> HomesOf(LabLayout layout, int hosts) => Enumerable.Range(1, hosts)
        .Select(number => layout.CardsOf(number)[0]).Where(card => card.Home is not null).Select(card => (card.Subnet, card.Home!))
            .Distinct();

    /// <summary>The client outside is the router itself, so it also reaches the private addresses, as a client in the home would.</summary>
    private static void AddHome(NfTablesBatch batch, IPNetwork subnet, LabHome home)
    {
        batch.AddBaseChain(_table, "input", NfChainType.Nat, NfHook.Input, NfPriority.SourceNat)
            .AddBaseChain(_table, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat);
        foreach (var chain in (string[])["input", "postrouting"])
        {
            batch.AddRule(_table, chain).SourceIn(subnet).Not.DestinationIn(subnet)
                .SourceNatTo(home.PublicAddress, flags: home.IsSymmetric ? NfNatFlags.FullyRandom : default);
        }

        batch.AddRule(_table, "forward").Destination(home.PublicAddress).Drop();
        batch.AddRule(_table, "forward").Not.SourceIn(subnet).DestinationIn(subnet).ConntrackDirection(NfCtDirection.Original).Drop();
        batch.AddRule(_table, "forward").Not.SourceIn(subnet).DestinationIn(subnet).ConntrackState(NfCtState.Invalid).Drop();
        batch.AddRule(_table, "forward").SourceIn(subnet).ConntrackState(NfCtState.Invalid).Not.DestinationIn(subnet).Drop();
    }

    /// <summary>1:1 NAT. A host reaches neither another host's private address nor, for lack of hairpinning, its own public one.</summary>
    private static void AddNat(NfTablesBatch batch, LabLayout layout, int hosts)
    {
        batch.AddBaseChain(_table, "prerouting", NfChainType.Nat, NfHook.Prerouting, NfPriority.DestinationNat)
            .AddBaseChain(_table, "output", NfChainType.Nat, NfHook.Output, NfPriority.DestinationNat)
            .AddBaseChain(_table, "input", NfChainType.Nat, NfHook.Input, NfPriority.SourceNat)
            .AddBaseChain(_table, "postrouting", NfChainType.Nat, NfHook.Postrouting, NfPriority.SourceNat);
        for (var number = 1; number <= hosts; number++)
        {
            var card = layout.CardsOf(number)[0];
            var translated = card.PublicAddress!;
            batch.AddRule(_table, "prerouting").Not.Source(card.Address).Destination(translated).DestinationNatTo(card.Address);
            batch.AddRule(_table, "output").Destination(translated).DestinationNatTo(card.Address);
            batch.AddRule(_table, "input").Source(card.Address).SourceNatTo(translated);
            batch.AddRule(_table, "postrouting").Source(card.Address).SourceNatTo(translated);
        }

        batch.AddRule(_table, "forward").ConntrackStatus(ConntrackStatus.DestinationNat).Accept();
        batch.AddRule(_table, "forward").Drop();
    }
}
