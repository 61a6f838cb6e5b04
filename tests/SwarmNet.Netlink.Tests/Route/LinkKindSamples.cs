using System.Net;

namespace SwarmNet.Netlink.Route;

/// <summary>Links, each beside the words by which ip(8) makes the same on the links a (11) and b (12).</summary>
internal static class LinkKindSamples
{
    internal static (string Words, LinkSpec Spec)[] All { get; } =
    [
        ("link a name v0 type vlan id 5", new VlanSpec { Name = "v0", Link = 11, Id = 5 }),
        ("link a name v1 type vlan id 4094 protocol 802.1ad reorder_hdr off loose_binding on ingress-qos-map 1:20 7:3 egress-qos-map 2:6 17:1", new VlanSpec
        {
            Name = "v1", Link = 11, Id = 4094, Protocol = 0x88a8, Flags = VlanFlags.LooseBinding, IngressPriorities = [(1, 20), (7, 3)], EgressPriorities = [(2, 6), (17, 1)],
        }),
        ("link b name i0 type ipvlan mode l3 private", new IpvlanSpec { Name = "i0", Link = 12, Mode = IpvlanMode.L3, Isolation = IpvlanIsolation.Private }),
        ("r0 type vrf table 1000", new VrfSpec { Name = "r0", Table = 1000 }),
        ("b0 type bond mode 802.3ad miimon 100 updelay 200 downdelay 300 xmit_hash_policy layer3+4 lacp_rate fast min_links 2", new BondSpec
        {
            Name = "b0", Mode = BondMode.Lacp, MonitorMilliseconds = 100, UpDelayMilliseconds = 200, DownDelayMilliseconds = 300, HashPolicy = BondHashPolicy.Layer34,
            FastLacp = true, MinLinks = 2,
        }),
        ("b1 type bond mode active-backup arp_interval 500 arp_ip_target 10.1.0.2,10.1.0.3", Bond("b1", BondMode.ActiveBackup) with
        {
            MonitorMilliseconds = 0, ArpIntervalMilliseconds = 500, ArpTargets = [IPAddress.Parse("10.1.0.2"), IPAddress.Parse("10.1.0.3")],
        }),
        ("b2 type bond mode balance-rr miimon 50", Bond("b2", BondMode.RoundRobin)),
        ("b3 type bond mode balance-alb miimon 50", Bond("b3", BondMode.AdaptiveBalancing)),
        ("g0 type gre remote 10.1.0.2 local 10.1.0.1 dev a ikey 7 okey 0 ocsum iseq ttl 9 tos 0x10 fwmark 5", new GreSpec
        {
            Name = "g0", Remote = IPAddress.Parse("10.1.0.2"), Local = IPAddress.Parse("10.1.0.1"), Link = 11, Input = new(7, HasSequence: true), Output = new(0, HasChecksum: true),
            Ttl = 9, Tos = 0x10, Mark = 5,
        }),
        ("g1 type gretap remote 10.1.0.3 nopmtudisc", new GreSpec { Name = "g1", IsTap = true, Remote = IPAddress.Parse("10.1.0.3"), PathMtuDiscovery = false }),
        ("g2 type gretap external", new GreSpec { Name = "g2", IsTap = true, CollectMetadata = true }),
        ("g3 type ip6gretap remote fd00::2 local fd00::1 key 8 hoplimit 7 encaplimit none", new GreSpec
        {
            Name = "g3", IsTap = true, Remote = IPAddress.Parse("fd00::2"), Local = IPAddress.Parse("fd00::1"), Input = new(8), Output = new(8), Ttl = 7,
        }),
        ("g4 type ip6gre remote fd00::3 hoplimit 8 tclass inherit", new GreSpec { Name = "g4", Remote = IPAddress.Parse("fd00::3"), Ttl = 8, EncapsulationLimit = 4, Ipv6Flags = 2 }),
        ("e0 type geneve id 16777215 remote 10.1.0.2 dstport 7000 ttl 9 tos 0x10 df set udpcsum", new GeneveSpec
        {
            Name = "e0", Vni = 0xffffff, Remote = IPAddress.Parse("10.1.0.2"), Port = 7000, Ttl = 9, Tos = 0x10, Df = VxlanDf.Set, UdpChecksum = true, UdpZeroChecksum6Rx = true,
        }),
        ("e1 type geneve id 5 remote fd00::2 ttl inherit flowlabel 0x12345 udp6zerocsumtx", new GeneveSpec
        {
            Name = "e1", Vni = 5, Remote = IPAddress.Parse("fd00::2"), TtlInherit = true, FlowLabel = 0x12345, UdpZeroChecksum6Tx = true, UdpZeroChecksum6Rx = false,
        }),
        ("e2 type geneve external dstport 7001", new GeneveSpec { Name = "e2", CollectMetadata = true, Port = 7001, UdpZeroChecksum6Rx = true }),
    ];

    internal static LinkSpec? Of(LinkEntry link) => link.Vlan ?? link.Ipvlan ?? link.Vrf ?? link.Bond ?? link.Gre ?? link.Geneve ?? (LinkSpec?)link.Netkit;

    private static BondSpec Bond(string name, BondMode mode) => new() { Name = name, Mode = mode, MonitorMilliseconds = 50, HashPolicy = BondHashPolicy.Layer2, MinLinks = 0 };
}
