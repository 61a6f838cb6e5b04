using System.Net;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay;

public sealed class HostRoutesTests
{
    [Test]
    public void A_summary_has_what_a_network_could_collide_with()
    {
        string[] main = ["0.0.0.0/0", "0.0.0.0/1", "128.0.0.0/1", "169.254.0.0/16", "fe80::/64", "172.16.5.0/24", "172.16.0.0/12", "10.8.0.1/32", "fd00:7::/48"];
        RouteEntry[] routes = [.. main.Select(Route), Route("10.9.0.0/16") with { Table = 77 }];
        AddressEntry[] addresses = [Address("127.0.0.1", 8), Address("10.0.0.17", 24), Address("::1", 128), Address("fe80::1%2", 64), Address("2001:db8::5", 64)];
        Assert.That(string.Join(' ', HostRoutes.Summarize(routes, addresses, 64)), Is.EqualTo("10.0.0.0/24 10.8.0.1/32 172.16.0.0/12 2001:db8::/64 fd00:7::/48"));
    }

    [Test]
    public void Too_many_become_fewer_and_wider_ones_that_cover_them_all()
    {
        RouteEntry[] routes = [.. Enumerable.Range(0, 256).Select(static third => Route($"10.5.{third}.9/32")), Route("10.6.0.0/16"), Route("fd00:7::/64")];
        IReadOnlyList<IPNetwork> summary = HostRoutes.Summarize(routes, [], 6);
        Assert.That(string.Join(' ', summary), Is.EqualTo("10.5.0.0/18 10.5.64.0/18 10.5.128.0/18 10.5.192.0/18 10.6.0.0/16 fd00:7::/64"));
    }

    private static RouteEntry Route(string prefix) => new() { Destination = IPNetwork.Parse(prefix) };

    private static AddressEntry Address(string address, int length) => new() { Link = 1, Address = IPAddress.Parse(address), PrefixLength = length };
}
