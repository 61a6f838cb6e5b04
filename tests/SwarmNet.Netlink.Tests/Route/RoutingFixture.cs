namespace SwarmNet.Netlink.Route;

/// <summary>Routes, next hops and rules lose nothing between ip(8) and us, on the kernel of the host and on that of the guest.</summary>
public abstract class RoutingFixture : TwinFixture
{
    private static readonly string[] s_show = ["nexthop show", "route show table all", "rule show"];

    /// <summary>Each beside the words by which ip(8) makes the same, as the kernel lists it.</summary>
    internal static (string Words, object Value)[] Samples { get; } =
    [
        ("nexthop add id 1 via 10.1.0.2 dev a proto static", new NextHopEntry { Id = 1, Gateway = Ip("10.1.0.2"), Link = A, Protocol = 4 }),
        ("nexthop add id 2 via 10.9.0.2 dev b onlink", new NextHopEntry { Id = 2, Gateway = Ip("10.9.0.2"), Link = B, OnLink = true }),
        ("nexthop add id 3 via fe80::3 dev a", new NextHopEntry { Id = 3, Gateway = Ip("fe80::3"), Link = A }),
        ("nexthop add id 4 blackhole", new NextHopEntry { Id = 4, IsBlackhole = true }),
        ("nexthop add id 5 via 10.7.0.1 fdb", new NextHopEntry { Id = 5, Gateway = Ip("10.7.0.1"), IsFdb = true }),
        ("nexthop add id 6 group 1,256/2", new NextHopEntry { Id = 6, Group = [new(1, 256), new(2)] }),
        ("nexthop add id 7 group 1/2 type resilient buckets 8 idle_timer 60 unbalanced_timer 300", new NextHopEntry { Id = 7, Group = [new(1), new(2)], Resilience = new(8, 6000, 30_000) }),
        ("-6 nexthop add id 8 dev b", new NextHopEntry { Id = 8, Link = B, IsIPv6WithoutGateway = true }),
        ("route add 10.10.0.0/16 nexthop via 10.1.0.2 dev a weight 3 nexthop via 10.9.0.2 dev b onlink nexthop via inet6 fe80::3 dev a nexthop dev b weight 256", To("10.10.0.0/16") with
        {
            Hops = [new(Ip("10.1.0.2"), A, 3), new(Ip("10.9.0.2"), B) { OnLink = true }, new(Ip("fe80::3"), A), new(null, B, 256)],
        }),
        ("route add 10.11.0.0/16 tos 0x10 via inet6 fe80::3 dev a src 10.1.0.1", To("10.11.0.0/16") with { Tos = 0x10, Gateway = Ip("fe80::3"), Link = A, Source = Ip("10.1.0.1") }),
        ("route add 10.12.0.0/16 via 10.1.0.2 mtu lock 1400 advmss 1300 hoplimit 9 window 50000 initcwnd 20 initrwnd 30 rto_min 50ms features ecn quickack 1 congctl reno ssthresh 7", To("10.12.0.0/16") with
        {
            Gateway = Ip("10.1.0.2"),
            Link = A,
            Metrics = new RouteMetrics
            {
                MtuBytes = 1400, AdvertisedMssBytes = 1300, HopLimit = 9, WindowBytes = 50_000, InitialCongestionWindowSegments = 20, InitialReceiveWindowSegments = 30,
                MinRtoMilliseconds = 50, Features = 1, QuickAck = true, CongestionControl = "reno", Locked = 4 | (1 << 13), Other = [new RawAttribute(6, [7, 0, 0, 0])],
            },
        }),
        ("route add 10.13.0.0/16 nhid 2", To("10.13.0.0/16") with { NextHopId = 2, Gateway = Ip("10.9.0.2"), Link = B, OnLink = true }),
        ("route add 10.14.0.0/16 nhid 6", To("10.14.0.0/16") with { NextHopId = 6, Hops = [new(Ip("10.1.0.2"), A, 256), new(Ip("10.9.0.2"), B) { OnLink = true }] }),
        ("route add local 10.15.0.0/16 dev lo table 1000", To("10.15.0.0/16") with { Type = 2, Scope = 254, Link = 1, Table = 1000 }),
        ("route add fd10::/32 from fd99::/32 via fe80::3 dev a pref high mtu 1300", To("fd10::/32") with
        {
            From = Net("fd99::/32"), Gateway = Ip("fe80::3"), Link = A, Preference = 1, Metrics = new RouteMetrics { MtuBytes = 1300 },
        }),
        ("route add fd11::/32 nexthop via fe80::3 dev a weight 2 nexthop via fe80::4 dev b", To("fd11::/32") with { Hops = [new(Ip("fe80::3"), A, 2), new(Ip("fe80::4"), B)] }),
        ("-6 route add fd12::/32 nhid 8", To("fd12::/32") with { NextHopId = 8, Link = B }),
        ("rule add priority 1 not from 10.1.0.0/24 tos 0x10 lookup 1000 protocol static", new RuleEntry { Priority = 1, IsInverted = true, From = Net("10.1.0.0/24"), Tos = 0x10, Table = 1000, Protocol = 4 }),
        ("rule add priority 2 ipproto tcp sport 1000-2000 dport 80 lookup 7", new RuleEntry { Priority = 2, IpProtocol = 6, SourcePorts = (1000, 2000), DestinationPorts = (80, 80), Table = 7 }),
        ("rule add priority 3 uidrange 1000-1999 prohibit", new RuleEntry { Priority = 3, Users = (1000, 1999), Action = RuleAction.Prohibit, Table = 0 }),
        ("rule add priority 4 lookup main suppress_prefixlength 0 suppress_ifgroup 5", new RuleEntry { Priority = 4, SuppressPrefixLength = 0, SuppressLinkGroup = 5 }),
        ("rule add priority 5 fwmark 0/0xff iif nobody goto 7", new RuleEntry { Priority = 5, Mark = 0, MarkMask = 0xff, InInterface = "nobody", Action = RuleAction.Goto, GotoPriority = 7, Table = 0 }),
        ("rule add priority 6 tun_id 5 lookup 7", new RuleEntry { Priority = 6, Table = 7, Other = [new RawAttribute(12, [0, 0, 0, 0, 0, 0, 0, 5])] }),
        ("-6 rule add priority 7 to fd10::/32 oif a blackhole", new RuleEntry { IsIPv6 = true, Priority = 7, To = Net("fd10::/32"), OutInterface = "a", Action = RuleAction.Blackhole, Table = 0 }),
    ];

    [SetUp]
    public void AllowIPv6()
    {
        foreach (Side side in new[] { Theirs, Ours, Copy })
        {
            foreach (string link in new[] { "a", "b" })
            {
                side.Host.Namespace.SetSysctl($"net.ipv6.conf.{link}.addr_gen_mode", "1");
                side.Host.Namespace.SetSysctl($"net.ipv6.conf.{link}.disable_ipv6", "0");
            }
        }
    }

    [Test]
    public void What_we_set_is_what_the_tool_sets_and_what_we_list_can_be_set_again_and_removed()
    {
        List<object> before = List(Theirs);
        foreach (IGrouping<bool, string> family in Samples.Select(static sample => sample.Words).GroupBy(static words => words[0] == '-'))
        {
            Theirs.Run(family.Key ? "ip -6" : "ip", family.Select(words => family.Key ? words["-6 ".Length..] : words));
        }

        Ours.Do(batch => Samples.Select(static sample => sample.Value is RouteEntry route ? route with { Scope = null } : sample.Value).Aggregate(batch, Add));

        List<object> listed = [.. List(Theirs).Except(before)];
        Assert.That(listed, Is.EquivalentTo(Samples.Select(static sample => sample.Value)));
        Copy.Do(batch => listed.Aggregate(batch, Add));
        AssertAlike("ip -j -d", s_show, "resilient");
        AssertAlike("ip -j -d -6", ["rule show"], "blackhole");

        Theirs.Do(batch => Enumerable.Reverse(listed).Aggregate(batch, Delete));
        Assert.That(List(Theirs), Is.EqualTo(before));
    }

    [Test]
    public void What_has_no_property_is_written_again()
    {
        List<object> before = List(Theirs);
        Theirs.Run(
            "ip",
            "nexthop add id 1 encap ip id 5 dst 10.5.0.1 dev a",
            "route add 10.10.0.0/16 nhid 1",
            "route add 10.11.0.0/16 encap ip id 6 dst 10.6.0.1 ttl 9 dev a",
            "route add 10.12.0.0/16 nexthop encap ip id 7 dst 10.7.0.1 via 10.1.0.2 nexthop via 10.2.0.2",
            "nexthop add id 2 blackhole",
            "route add 10.13.0.0/16 nhid 2",
            "route add unreachable fd13::/32");
        List<object> listed = [.. List(Theirs).Except(before)];
        Ours.Do(batch => listed.Aggregate(batch, Add));

        AssertAlike("ip -j -d", s_show, "10.7.0.1", withCopy: false);
        Theirs.Do(batch => Enumerable.Reverse(listed).Aggregate(batch, Delete));
        Assert.That(List(Theirs), Is.EqualTo(before));
    }

    internal static RtnetlinkBatch Add(RtnetlinkBatch batch, object value) => value switch
    {
        RouteEntry route => batch.AddRoute(route),
        RuleEntry rule => batch.AddRule(rule),
        _ => batch.AddNextHop((NextHopEntry)value),
    };

    private static RtnetlinkBatch Delete(RtnetlinkBatch batch, object value) => value switch
    {
        RouteEntry route => batch.DeleteRoute(route),
        RuleEntry rule => batch.DeleteRule(rule),
        _ => batch.DeleteNextHop(((NextHopEntry)value).Id),
    };

    private protected static RouteEntry To(string destination) => new() { Destination = Net(destination), Scope = 0, Priority = destination.Contains(':', StringComparison.Ordinal) ? 1024u : 0 };

    private static List<object> List(Side side) => [.. side.Netlink.GetNextHops(), .. side.Netlink.GetRoutes(0), .. side.Netlink.GetRules(), .. side.Netlink.GetRules(ipv6: true)];
}
