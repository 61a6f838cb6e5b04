using System.Net;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Lan;

/// <summary>In the guest: many a host's kernel has no ipvlan. Its older kernel also minds that host and containers all have an eth0.</summary>
[GuestFixture]
public sealed class IpvlanTests
{
    [TestCase(LanMode.L2, "10.9.0")]
    [TestCase(LanMode.L3, "10.7.0")]
    [TestCase(LanMode.L3S, "10.7.0")]
    public async Task Containers_share_the_links_ethernet_address_and_are_seen_by_their_own(LanMode mode, string subnet)
    {
        using var net = new TestNet();
        net.Switch("switch", "eth0", ("host", "10.9.0.2/24"), ("outside", "10.9.0.1/24"));
        net.Exec("outside", "ip route add 10.7.0.0/24 via 10.9.0.2");
        foreach (var (name, address) in new[] { ("a", IPAddress.Parse(subnet + ".10")), ("b", IPAddress.Parse(subnet + ".11")) })
        {
            net.Add(name);
            var lan = new LanInterface
            {
                Host = net["host"],
                Parent = "eth0",
                Mode = mode,
                Name = "eth0",
                Mac = OverlayNetwork.MacOf(address),
                Addresses = [(address, 24)],
                Gateways = [IPAddress.Parse(subnet + ".1")],
            };
            Assert.That(lan.Attach(net[name]), Is.EqualTo(OverlayNetwork.MacOf(IPAddress.Parse("10.9.0.2"))));
        }

        net.ServeTcp(net["a"], 80, "a");
        Assert.That(await TestNet.AskTcp(net["outside"], subnet + ".10", 80), Is.EqualTo("a 10.9.0.1"));
        Assert.That(await TestNet.AskTcp(net["b"], subnet + ".10", 80), Is.EqualTo($"a {subnet}.11"));
    }
}
