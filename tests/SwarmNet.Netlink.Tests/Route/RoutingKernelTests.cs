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
