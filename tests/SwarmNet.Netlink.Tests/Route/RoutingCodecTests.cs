using System.Net;
using System.Net.Sockets;
using FsCheck;
using FsCheck.Fluent;

namespace SwarmNet.Netlink.Route;

/// <summary>Routes, next hops and rules: what is written is read, and what the kernel would misunderstand is not written.</summary>
[TestFixture]
public sealed class RoutingCodecTests
{
    internal static Gen<RuleEntry> Rule =>
        from networks in Generators.NetworkPair
        from flags in Generators.Bool.ArrayOf(4)
        from numbers in Generators.U32.ArrayOf(3)
        from bytes in Generators.Bytes(3)
        from action in Gen.Elements(Enum.GetValues<RuleAction>())
        from mark in Generators.U32.OrNull()
        from mask in Gen.Elements<uint?>(null, 0u, 0xffu, 0xf0f0u)
        from links in Generators.LinkName.OrNone().ArrayOf(2)
        from ports in Generators.U16.Zip(Generators.U16).OrNull().ArrayOf(2)
        from users in Generators.U32.Zip(Generators.U32).OrNull()
        from suppress in Generators.U32.Where(static value => value != uint.MaxValue).OrNull().ArrayOf(2)
        from other in Generators.Unknown
        select new RuleEntry
        {
            IsIPv6 = networks.First.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6,
            From = flags[0] && networks.First.PrefixLength > 0 ? networks.First : null,
            To = flags[1] && networks.Second.PrefixLength > 0 ? networks.Second : null,
            IsInverted = flags[2],
            UsesVrfTable = flags[3],
            Priority = numbers[0],
            Table = numbers[1],
            GotoPriority = numbers[2],
            Tos = bytes[0],
            IpProtocol = bytes[1],
            Protocol = bytes[2],
            Action = action,
            Mark = mark,
            MarkMask = mark is null ? null : mask,
            InInterface = links[0],
            OutInterface = links[1],
            SourcePorts = ports[0],
            DestinationPorts = ports[1],
            Users = users,
            SuppressPrefixLength = suppress[0],
            SuppressLinkGroup = suppress[1],
            Other = other,
        };

    private static Gen<RouteMetrics> Metrics =>
        from numbers in Generators.U32.ArrayOf(9)
        from name in Generators.LinkName
        from quickAck in Generators.Bool
        from other in Generators.Unknown
        select new RouteMetrics
        {
            MtuBytes = numbers[0],
            AdvertisedMssBytes = numbers[1],
            HopLimit = numbers[2],
            WindowBytes = numbers[3],
            InitialCongestionWindowSegments = numbers[4],
            InitialReceiveWindowSegments = numbers[5],
            MinRtoMilliseconds = numbers[6],
            Features = numbers[7],
            Locked = numbers[8],
            QuickAck = quickAck,
            CongestionControl = name,
            Other = other,
        };

    private static Gen<RouteEntry> Route =>
        from networks in Generators.NetworkPair
        let isIPv6 = networks.First.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6
        from count in Gen.Choose(1, 4)
        from hops in (
            from gateway in (isIPv6 ? Generators.IPv6 : Generators.Address).OrNone()
            from link in Gen.Choose(0, int.MaxValue)
            from weight in Gen.Choose(1, 256)
            from onLink in Generators.Bool
            from other in Generators.Unknown
            select new RouteHop(gateway, link, weight) { OnLink = onLink, Other = other }).ArrayOf(count)
        from source in (isIPv6 ? Generators.IPv6 : Generators.IPv4).OrNone()
        from numbers in Generators.U32.ArrayOf(3)
        from bytes in Generators.Bytes(5)
        from expires in Generators.U32.OrNull()
        from metrics in Metrics.OrNone()
        let route = new RouteEntry
        {
            Destination = networks.First,
            From = isIPv6 && networks.Second.PrefixLength > 0 ? networks.Second : null,
            Source = source,
            Table = numbers[0],
            Priority = numbers[1],
            Protocol = bytes[0],
            Scope = bytes[1],
            Type = bytes[2],
            Tos = bytes[3],
            Preference = isIPv6 ? bytes[4] : (byte)0,
            ExpiresSeconds = isIPv6 ? expires : null,
            Metrics = metrics,
            Other = hops[0].Other,
        }
        from way in Gen.Elements(
            route with { Gateway = hops[0].Gateway, Link = hops[0].Link, OnLink = hops[0].OnLink },
            route with { Hops = [.. hops] },
            route with { NextHopId = numbers[2] })
        select way;

    private static Gen<NextHopEntry> NextHop =>
        from numbers in Generators.U32.ArrayOf(3)
        from gateway in Generators.Address.OrNone()
        from link in Gen.Choose(0, int.MaxValue)
        from flags in Generators.Bool.ArrayOf(4)
        from count in Gen.Choose(0, 3)
        from members in Generators.U32.Zip(Gen.Choose(1, 256)).ArrayOf(count)
        from buckets in Generators.U16.OrNull()
        from protocol in Generators.U8
        from other in Generators.Unknown
        select new NextHopEntry
        {
            Id = numbers[0] | 1,
            Gateway = gateway,
            Link = link,
            IsIPv6WithoutGateway = gateway is null && flags[0],
            OnLink = flags[1],
            IsBlackhole = flags[2],
            IsFdb = flags[3],
            Group = [.. members.Select(static member => new NextHopMember(member.Item1, member.Item2))],
            Resilience = count > 0 && buckets is { } some ? new NextHopResilience(some, numbers[1], numbers[2]) : null,
            Protocol = protocol,
            Other = other,
        };

    [Test]
    public void Routes() => Property.RoundTrips(Route, static (x, w) => ((RtnetlinkBatch)w).AddRoute(x), RouteEntry.TryParse, static () => new RtnetlinkBatch());

    [Test]
    public void Rules() => Property.RoundTrips(Rule, static (x, w) => ((RtnetlinkBatch)w).AddRule(x), RuleEntry.TryParse, static () => new RtnetlinkBatch());

    [Test]
    public void Next_hops() => Property.RoundTrips(NextHop, static (x, w) => ((RtnetlinkBatch)w).AddNextHop(x), NextHopEntry.TryParse, static () => new RtnetlinkBatch());

    [TestCase(false, 44)]
    [TestCase(true, 300)]
    public void The_high_byte_of_a_weight_counts_only_when_the_kernel_vouches_for_it(bool vouches, int weight)
    {
        var batch = new RtnetlinkBatch().AddNextHop(new NextHopEntry { Id = 1, Group = [new(2, 300)], Other = vouches ? [new RawAttribute(14, [0, 0, 0, 0x80])] : [] });
        new NetlinkReader(batch.Written).TryRead(out NetlinkMessage message);
        Assert.That(NextHopEntry.TryParse(message, out NextHopEntry? entry) ? entry : null, Is.EqualTo(new NextHopEntry { Id = 1, Group = [new(2, weight)] }));
    }

    [Test]
    public void What_the_kernel_would_misunderstand_says_why_and_leaves_the_batch_as_it_was()
    {
        var v4 = new RouteEntry { Destination = IPNetwork.Parse("10.0.0.0/8") };
        var v6 = new RouteEntry { Destination = IPNetwork.Parse("fd00::/8") };
        var hop = new RouteHop(IPAddress.Loopback);
        RtnetlinkBatch batch = new RtnetlinkBatch().AddRoute(v4 with { Hops = [.. Enumerable.Repeat(new RouteHop(IPAddress.IPv6Loopback), 1024)] });
        int length = batch.Length;
        foreach ((object value, string words) in new (object, string)[]
        {
            (v4 with { From = v4.Destination }, "use a rule"),
            (v4 with { ExpiresSeconds = 5 }, "only IPv6"),
            (v4 with { Source = IPAddress.IPv6Loopback }, "other address family"),
            (v4 with { Hops = [hop], Link = 1 }, "besides"),
            (v4 with { Hops = [hop, hop with { Weight = 257 }] }, "1 to 256"),
            (v4 with { Hops = [default] }, "1 to 256"),
            (v4 with { Hops = [.. Enumerable.Repeat(hop, 1025)] }, "at most 1024"),
            (v6 with { Hops = [hop] }, "not 127.0.0.1"),
            (new RuleEntry { To = v6.Destination }, "IsIPv6"),
            (new RuleEntry { MarkMask = 1 }, "no mark"),
            (new NextHopEntry { Id = 0 }, "non-zero"),
            (new NextHopEntry { Id = 1, Resilience = new(8) }, "no group"),
            (new NextHopEntry { Id = 1, Group = [new(2, 0)] }, "1 to 65535"),
            (new NextHopEntry { Id = 1, Group = [.. new NextHopMember[8001]] }, "8000"),
        })
        {
            Assert.That(() => RoutingFixture.Add(batch, value), Throws.InstanceOf<ArgumentException>().With.Message.Contains(words));
        }

        Assert.That((batch.Count, batch.Length), Is.EqualTo((1, length)));
    }
}
