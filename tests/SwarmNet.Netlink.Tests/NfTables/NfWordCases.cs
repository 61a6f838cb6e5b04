using System.Net;
using SwarmNet.Netlink.Conntrack;
using static SwarmNet.Netlink.NfTables.NfFamily;

namespace SwarmNet.Netlink.NfTables;

/// <summary>Every word, beside what one says to nft(8) for it, and the families that can have it.</summary>
internal static class NfWordCases
{
    private static readonly IPAddress One = IPAddress.Parse("10.0.0.1");
    private static readonly IPAddress Nine = IPAddress.Parse("10.0.0.9");
    private static readonly IPAddress Six = IPAddress.Parse("fd00::1");
    private static readonly IPAddress Seven = IPAddress.Parse("fd00::1:0");
    private static readonly IPNetwork Eight = IPNetwork.Parse("10.0.0.0/8");
    private static readonly IPNetwork Odd = IPNetwork.Parse("192.168.2.0/23");
    private static readonly IPNetwork Everywhere = IPNetwork.Parse("0.0.0.0/0");
    private static readonly IPNetwork Host = IPNetwork.Parse("10.0.0.1/32");
    private static readonly IPNetwork Site = IPNetwork.Parse("fd00:1::/48");
    private static readonly IPNetwork OddSite = IPNetwork.Parse("fd00:1:0:8::/61");

    private static readonly NfFamily[] All = [Ip, Ip6, Inet, Bridge, NetDev];
    private static readonly NfFamily[] V4 = [Ip, Inet, Bridge, NetDev];
    private static readonly NfFamily[] V6 = [Ip6, Inet, Bridge, NetDev];
    private static readonly NfFamily[] Routed = [Ip, Ip6, Inet];
    private static readonly NfFamily[] Frames = [Bridge, NetDev];

    internal static Case[] Common { get; } =
    [
        new(V4, "tcp dport 22 ip saddr 10.0.0.0/8 accept", r => r.Tcp.DestinationPort(22).SourceIn(Eight).Accept()),
        new(V6, "tcp dport 22 ip6 saddr fd00:1::/48 accept", r => r.Tcp.DestinationPort(22).SourceIn(Site).Accept()),
        new(V4, "ip daddr 192.168.2.0/23 ip saddr != 10.0.0.0/8 drop", r => r.DestinationIn(Odd).Not.SourceIn(Eight).Drop()),
        new(V4, "ip saddr != 192.168.2.0/23 ip daddr 0.0.0.0/0", r => r.Not.SourceIn(Odd).DestinationIn(Everywhere).End()),
        new(V4, "ip saddr 10.0.0.1/32", r => r.SourceIn(Host).End()),
        new(V6, "ip6 daddr fd00:1:0:8::/61 return", r => r.DestinationIn(OddSite).Return()),
        new(V4, "ip saddr 10.0.0.1 ip daddr != 10.0.0.9", r => r.Source(One).Not.Destination(Nine).End()),
        new(V6, "ip6 saddr != fd00::1 ip6 daddr fd00::1:0", r => r.Not.Source(Six).Destination(Seven).End()),
        new(V4, "ip saddr 10.0.0.1-10.0.0.9 ip daddr != 10.0.0.1-10.0.0.9", r => r.SourceIn(One, Nine).Not.DestinationIn(One, Nine).End()),
        new(V6, "ip6 daddr fd00::1-fd00::1:0", r => r.DestinationIn(Six, Seven).End()),
        new(V4, "ip saddr @four ip daddr != @four", r => r.Ipv4.SourceIn("four").Not.DestinationIn("four").End()),
        new(V6, "ip6 daddr @six", r => r.Ipv6.DestinationIn("six").End()),
        new([Inet], "meta nfproto != ipv4", r => r.Not.Ipv4.End()),
        new(Frames, "meta protocol != ip6 meta protocol arp", r => r.Not.Ipv6.Arp.End()),
        new(All, "udp sport 0 udp dport != 53", r => r.Udp.SourcePort(0).Udp.Not.DestinationPort(53).End()),
        new(All, "sctp dport 8000-8099 sctp sport != 255-256", r => r.Sctp.DestinationPortIn(8000, 8099).Not.SourcePortIn(255, 256).End()),
        new(All, "tcp dport @ports tcp sport != @ports", r => r.Tcp.DestinationPortIn("ports").Not.SourcePortIn("ports").End()),
        new(All, "meta l4proto != tcp meta l4proto 47", r => r.Not.Tcp.Protocol(47).End()),
        new(All, "tcp flags & (syn | ack) == syn", r => r.TcpFlags(NfTcpFlags.Syn, NfTcpFlags.Syn | NfTcpFlags.Ack).End()),
        new(All, "tcp flags & (fin | rst) != 0", r => r.Not.TcpFlags(NfTcpFlags.None, NfTcpFlags.Fin | NfTcpFlags.Rst).End()),
        new([Ip, Inet, NetDev], "icmp type echo-request", r => r.IcmpType(8).End()),
        new([Ip6, Inet, NetDev], "icmpv6 type != echo-request", r => r.Not.Icmp6Type(128).End()),
        new([NetDev], "arp saddr ip 10.0.0.1", r => r.Is(NfField.ArpSender, [10, 0, 0, 1]).End()),

        // Left to itself, nft reads the type from a bridge's frame for these two, and asks the kernel for it everywhere else.
        new([Bridge], "meta protocol ip icmp type echo-request", r => r.IcmpType(8).End()),
        new([Bridge], "meta protocol arp arp saddr ip 10.0.0.1", r => r.Is(NfField.ArpSender, [10, 0, 0, 1]).End()),
        new(All, "ether saddr != 02:00:00:00:00:01 ether daddr 02:00:00:00:00:02",
            r => r.Not.Is(NfField.EtherSource, 0x020000000001).Is(NfField.EtherDestination, 0x020000000002).End()),
        new(All, "udp dport 4789 @th,96,24 0x1001", r => r.Udp.DestinationPort(4789).Is(NfField.Payload(NfPayloadBase.Transport, 12, 3), 0x1001).End()),
        new(V4, "ip daddr . meta l4proto . th dport @services", r => r.In("services", NfField.Ipv4Destination, NfField.Protocol, NfField.DestinationPort).End()),
        new(V6, "iifname . ip6 saddr != @owners", r => r.Not.In("owners", NfField.InInterfaceName, NfField.Ipv6Source).End()),
        new(All, "iifname \"eth0\" oifname != \"veth*\"", r => r.InInterface("eth0").Not.OutInterface("veth*").End()),
        new(All, "iifname \"fifteen-letters\"", r => r.InInterface("fifteen-letters").End()),
        new(All, "iif lo oif != lo", r => r.InInterface(1).Not.OutInterface(1).End()),
        new(All, "iifgroup 7 oifgroup 8 meta oiftype loopback meta skuid 1000",
            r => r.Is(NfField.InInterfaceGroup, 7).Is(NfField.OutInterfaceGroup, 8).Is(NfField.OutInterfaceType, 772).Is(NfField.SocketUser, 1000).End()),
        new(All, "meta mark 0x102 meta mark & 0xff00 != 0x100", r => r.Mark(0x102).Not.Mark(0x100, mask: 0xff00).End()),
        new(All, "meta mark set 0x102 meta mark set meta mark & 0xffffff00 ^ 5", r => r.SetMark(0x102).SetMark(5, mask: 0xff).End()),
        new(Routed, "ct mark 0x102 ct mark & 0xff == 2", r => r.ConntrackMark(0x102).ConntrackMark(2, mask: 0xff).End()),
        new(Routed, "ct mark set 0x102 ct mark set ct mark & 0xffffff00 ^ 5", r => r.SetConntrackMark(0x102).SetConntrackMark(5, mask: 0xff).End()),
        new(Routed, "ct state established,related accept", r => r.ConntrackState(NfCtState.Established | NfCtState.Related).Accept()),
        new(Routed, "ct state ! invalid,new,untracked", r => r.Not.ConntrackState(NfCtState.Invalid | NfCtState.New | NfCtState.Untracked).End()),
        new(Routed, "ct status dnat ct status ! snat ct direction reply",
            r => r.ConntrackStatus(ConntrackStatus.DestinationNat).Not.ConntrackStatus(ConntrackStatus.SourceNat).ConntrackDirection(NfCtDirection.Reply).End()),
        new(Routed, "fib daddr type != local", r => r.Not.DestinationIsLocal().End()),
        new(Routed, "ipsec in reqid 7 ipsec out reqid != 8", r => r.IpsecRequestId(7, outgoing: false).Not.IpsecRequestId(8, outgoing: true).End()),
        new(Routed, "socket transparent 1 socket wildcard != 1 socket mark 4", r => r.SocketIsTransparent().Not.SocketIsWildcard().Is(NfField.SocketMark, 4).End()),
        new(All, "counter counter name \"seen\" log prefix \"ssh \"", r => r.Counter().Counter("seen").Log("ssh ").End()),
        new(All, "limit rate 10/second limit rate over 3/minute burst 9 packets",
            r => r.Limit(10, TimeSpan.FromSeconds(1)).Not.Limit(3, TimeSpan.FromMinutes(1), burst: 9).End()),
        new(V4, "update @recent { ip saddr }", r => r.Update("recent", NfField.Ipv4Source).End()),
        new(All, "jump other comment \"why\"", r => r.Jump("other", "why")),
        new(All, "goto other", r => r.Goto("other")),
        new(All, "tcp dport vmap @verdicts", r => r.Tcp.VerdictOf("verdicts", [NfField.DestinationPort])),
        new([Ip, Inet], "tcp dport 80 dnat ip to 10.0.0.1:8080", r => r.Tcp.DestinationPort(80).DestinationNatTo(One, 8080)),
        new([Ip6, Inet], "udp dport 53 dnat ip6 to [fd00::1]:5353", r => r.Udp.DestinationPort(53).DestinationNatTo(Six, 5353)),
        new([Ip, Inet], "snat ip to 10.0.0.9 persistent", r => r.SourceNatTo(Nine, flags: NfNatFlags.Persistent)),
        new(Routed, "oifname \"eth0\" masquerade", r => r.OutInterface("eth0").Masquerade()),
        new(Routed, "masquerade fully-random", r => r.Masquerade(NfNatFlags.FullyRandom)),
        new(Routed, "tcp dport 80 redirect to :8080", r => r.Tcp.DestinationPort(80).RedirectTo(8080)),
        new(Routed, "meta l4proto tcp tproxy to :3128 accept", r => r.Tcp.TransparentProxyTo(3128).Accept()),
        new([Ip, Inet], "meta l4proto udp tproxy ip to 10.0.0.1:3128", r => r.Udp.TransparentProxyTo(3128, One).End()),
        .. Refusals(Routed),
    ];

    /// <summary>What needs modules that many hosts' kernels lack.</summary>
    internal static Case[] Rare { get; } =
    [
        new([Ip, Ip6, Inet, Bridge], "udp dport 53 queue to 3", r => r.Udp.DestinationPort(53).QueueTo(3)),
        new(Routed, "queue flags bypass,fanout to 300-302", r => r.QueueTo(300, count: 3, NfQueueFlags.Bypass | NfQueueFlags.CpuFanout)),
        new(Routed, "queue flags bypass to symhash mod 2", r => r.SymmetricHash(NfRegister.R0, 2).QueueOf(NfRegister.R0, NfQueueFlags.Bypass).End()),
        new([Inet], "socket cgroupv2 level 0 \".\"", r => r.SocketInControlGroup(id: 1, level: 0).End()),
        new([Inet], "meta l4proto tcp ct state established flow add @fast", r => r.Tcp.ConntrackState(NfCtState.Established).FlowOffload("fast").End()),
        .. Refusals([Bridge]),
    ];

    private static Case[] Refusals(NfFamily[] families) =>
    [
        new(families, "reject", r => r.Reject()),
        new(families, "reject with tcp reset", r => r.RejectWithReset()),
        new([.. families.Except([Ip, Ip6])], "reject with icmpx admin-prohibited", r => r.Reject(NfRejectReason.Prohibited)),
        new([.. families.Except([Ip6])], "ip saddr 10.0.0.1 reject with icmp admin-prohibited", r => r.Source(One).Reject(NfRejectReason.Prohibited)),
        new([.. families.Except([Ip6])], "ip saddr 10.0.0.1 reject with icmp host-unreachable", r => r.Source(One).Reject(NfRejectReason.HostUnreachable)),
        new([.. families.Except([Ip6])], "ip saddr 10.0.0.1 reject with icmp net-unreachable", r => r.Source(One).Reject(NfRejectReason.NoRoute)),
        new([.. families.Except([Ip])], "ip6 saddr fd00::1 reject with icmpv6 admin-prohibited", r => r.Source(Six).Reject(NfRejectReason.Prohibited)),
        new([.. families.Except([Ip])], "ip6 saddr fd00::1 reject with icmpv6 addr-unreachable", r => r.Source(Six).Reject(NfRejectReason.HostUnreachable)),
        new([.. families.Except([Ip])], "ip6 saddr fd00::1 reject with icmpv6 no-route", r => r.Source(Six).Reject(NfRejectReason.NoRoute)),
    ];

    internal sealed record Case(NfFamily[] Families, string Nft, Func<NfRule, NfTablesBatch> Write);
}
