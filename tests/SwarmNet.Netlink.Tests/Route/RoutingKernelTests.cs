using System.Net;

namespace SwarmNet.Netlink.Route;

[TestFixture]
[Category("Kernel")]
public sealed class RoutingKernelTests : RoutingFixture
{
    [Test]
    public void A_route_without_carrier_says_so_is_still_the_same_and_can_be_set_again()
    {
        RouteEntry route = To("10.10.0.0/16") with { Hops = [new(Ip("10.1.0.2"), A), new(Ip("10.1.0.3"), A)] };
        Ours.Do(batch => batch.AddRoute(route).SetDown(B));

        RouteEntry listed = null!;
        Assert.That(() => (listed = Listed(route)).State, Is.EqualTo(RouteState.LinkDown).After(20_000, 20));
        Assert.That((listed, listed.Hops[1].State), Is.EqualTo((route, RouteState.LinkDown)));
        Ours.Do(batch => batch.DeleteRoute(listed).AddRoute(listed));
    }

    [Test]
    public void A_route_that_ends_is_listed_with_the_time_that_it_has_left()
    {
        RouteEntry route = To("fd10::/32") with { Link = A, ExpiresSeconds = 100_000 };
        Ours.Do(batch => batch.AddRoute(route).AppendRoute(route with { Link = B, ExpiresSeconds = null }));

        Assert.That(Ours.Run("ip -6", "route show fd10::/32"), Does.Match(@"dev a .*expires (99\d\d\d|100000)sec.*\n.*dev b"));
        Assert.That(Listed(route).ExpiresSeconds, Is.InRange(99_000, 100_000));
    }

    [Test]
    public void A_leased_address_is_set_again_with_its_end_its_label_and_its_metric()
    {
        Theirs.Run(
            "ip",
            "address add 10.5.0.1/24 broadcast 10.5.0.127 label a:1 metric 7 preferred_lft 50000 valid_lft 100000 dev a",
            "address add fd05::1/64 nodad preferred_lft 0 dev a");
        AddressEntry[] listed = [.. Theirs.Netlink.GetAddresses(A).Except(Ours.Netlink.GetAddresses(A))];
        Ours.Do(batch => listed.Aggregate(batch, static (batch, address) => batch.AddAddress(address)));

        Assert.That(listed.Select(static address => (address.Label, address.Broadcast)), Is.EqualTo(new (string?, IPAddress?)[] { ("a:1", Ip("10.5.0.127")), (null, null) }));
        Assert.That(Ours.Run("ip -o", "address show dev a"), Does
            .Match(@"10.5.0.1/24 metric 7 brd 10.5.0.127 .*dynamic a:1.* valid_lft (99\d\d\d|100000)sec preferred_lft (49\d\d\d|50000)sec")
            .And.Match("fd05::1/64 .*valid_lft forever preferred_lft 0sec"));
        Assert.That(() => new RtnetlinkBatch().AddAddress(listed[1] with { Label = "a:2" }), Throws.ArgumentException.With.Message.Contains("IPv4 alone"));
        Theirs.Do(batch => listed.Aggregate(batch, static (batch, address) => batch.DeleteAddress(address)));
        Assert.That(Theirs.Netlink.GetAddresses(A), Has.Count.EqualTo(1));
    }

    [Test]
    public async Task Routes_follow_their_next_hop_and_go_with_it()
    {
        using RtnetlinkMonitor monitor = RtnetlinkMonitor.Open(RtnetlinkGroups.NextHop, Ours.Host.Namespace);
        var first = new NextHopEntry { Id = 1, Gateway = Ip("10.1.0.2"), Link = A };
        NextHopEntry second = first with { Gateway = Ip("10.2.0.2"), Link = B };
        Ours.Do(batch => batch.AddNextHop(first).AddRoute(new RouteEntry { Destination = Net("10.10.0.0/16"), NextHopId = 1 }).ReplaceNextHop(second));
        Assert.That(Ours.Netlink.FindRoute(Ip("10.10.0.1"))?.Gateway, Is.EqualTo(second.Gateway));
        Ours.Do(batch => batch.DeleteNextHop(1).DeleteNextHop(1, ignoreMissing: true));
        Assert.That(Ours.Netlink.FindRoute(Ip("10.10.0.1")), Is.Null);

        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        Assert.That(
            await monitor.ReadAllAsync(deadline.Token).Take(3).Select(static change => (change.Kind, change.NextHop)).ToListAsync(),
            Is.EqualTo(new[] { (RtnetlinkEventKind.Set, first), (RtnetlinkEventKind.Set, second), (RtnetlinkEventKind.Removed, second) }));
    }

    private RouteEntry Listed(RouteEntry route) => Ours.Netlink.GetRoutes().First(other => other.Destination == route.Destination);
}
