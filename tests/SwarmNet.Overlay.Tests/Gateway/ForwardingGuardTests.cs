using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Gateway;

[Category("Kernel")]
[Parallelizable(ParallelScope.All)]
public sealed class ForwardingGuardTests
{
    [Test]
    public async Task The_bridge_of_a_program_that_starts_later_is_left_alone()
    {
        using var net = new TestNet();
        net.Switch("lan", "eth0", ("neighbour", "192.0.2.2/24"), ("host", "192.0.2.1/24"));
        net.Script("host", "sysctl -qw net.ipv4.ip_forward=1");
        using var guard = new ForwardingGuard(net["host"], NfFamily.Ip);
        guard.Repair();

        net.Switch("guests", "vnet0", ("host", "198.51.100.1/24"), ("guest", "198.51.100.2/24"));
        net.Script("host", "ip address flush dev vnet0; ip link add virbr0 up type bridge; ip link set vnet0 master virbr0; "
            + "ip address add 198.51.100.1/24 dev virbr0");
        net.Script("neighbour", "ip route add default via 192.0.2.1");
        net.Script("guest", "ip route add default via 198.51.100.1");
        net.ServeTcp(net["guest"], 80, "guest", "198.51.100.2");
        Assert.That(await TestNet.AskTcp(net["neighbour"], "198.51.100.2", 80), Does.StartWith("guest"));
    }

    [Test]
    public async Task A_named_bridge_is_routed_only_on_purpose_and_carries_its_own_frames()
    {
        using var net = new TestNet();
        net.Switch("lan", "eth0", ("neighbour", "192.0.2.2/24"), ("host", "192.0.2.1/24"));
        net.Switch("left", "port0", ("host", "198.51.100.1/24"), ("server", "198.51.100.2/24"));
        net.Switch("right", "port1", ("host", "198.51.100.4/24"), ("peer", "198.51.100.3/24"));
        net.Script("host", "sysctl -qw net.ipv4.ip_forward=1; ip link add br0 up type bridge; "
            + "for port in port0 port1; do ip address flush dev $port; ip link set $port master br0; done; "
            + "ip address add 198.51.100.1/24 dev br0");
        net.Script("neighbour", "ip route add default via 192.0.2.1");
        net.Script("server", "ip route add default via 198.51.100.1");
        net.ServeTcp(net["server"], 80, "server");
        net.ServeTcp(net["neighbour"], 80, "neighbour");
        using var guard = new ForwardingGuard(net["host"], NfFamily.Ip) { Links = new() { Unrouted = ["br0"], Routed = [("br0", "br0")] } };
        guard.Repair();
        Assert.That(await TestNet.AskTcp(net["peer"], "198.51.100.2", 80), Does.StartWith("server"));
        Assert.That(await TestNet.UnlessDropped(TestNet.AskTcp(net["neighbour"], "198.51.100.2", 80)), Is.Null);

        guard.Links = guard.Links with { Routed = [("eth0", "br0")] };
        guard.Repair();
        Assert.That(await TestNet.AskTcp(net["neighbour"], "198.51.100.2", 80), Does.StartWith("server"));
        Assert.That(await TestNet.UnlessDropped(TestNet.AskTcp(net["server"], "192.0.2.2", 80)), Is.Null);
        Assert.That(guard.Repair(), Is.Empty);
    }

    [TestCase("eth1", "", false, false)]
    [TestCase("eth1", "", true, false)]
    [TestCase("enp0s3", "", false, false)]
    [TestCase("eth1", "masquerade", false, true)]
    [TestCase("eth1", "bridge", false, true)]
    [TestCase("eth1", "bridge", true, true)]
    [TestCase("cali0123", "", false, true)]
    public async Task Only_what_passes_between_two_cards_untranslated_is_dropped(string link, string extra, bool isIPv6, bool passes)
    {
        using var net = new TestNet();
        net.Switch("lan", "eth0", ("neighbour", "192.0.2.2/24"), ("host", "192.0.2.1/24"));
        net.Switch("private", link, ("host", "198.51.100.1/24"), ("server", "198.51.100.2/24"));
        string inner = extra == "bridge" ? "virbr0" : link;
        net.Script("host", "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1; " + extra switch
        {
            "bridge" => $"ip address flush dev {link}; ip link add virbr0 up type bridge; ip link set {link} master virbr0; "
                + "ip address add 198.51.100.1/24 dev virbr0",
            "masquerade" => "nft 'add table ip own; add chain ip own out { type nat hook postrouting priority 100; }; "
                + "add rule ip own out masquerade'",
            _ => "true",
        });
        net.Script("host", $"ip address add fd01::1/64 dev eth0 nodad; ip address add fd02::1/64 dev {inner} nodad");

        // A router asks for neighbours from its link-local address, and the automatic one is tentative for a while.
        net.Script("host", $"ip address add fe80::1/64 dev eth0 nodad; ip address add fe80::1/64 dev {inner} nodad");
        net.Script(
            "neighbour", "ip address add fd01::2/64 dev eth0 nodad; ip route add default via 192.0.2.1; ip route add ::/0 via fd01::1");
        net.Script(
            "server", $"ip address add fd02::2/64 dev {link} nodad; ip route add default via 198.51.100.1; ip route add ::/0 via fd02::1");
        string address = isIPv6 ? "fd02::2" : "198.51.100.2";
        net.ServeTcp(net["server"], 80, "server", address);
        Assert.That(await TestNet.AskTcp(net["neighbour"], address, 80), Does.StartWith("server"));

        using var guard = new ForwardingGuard(net["host"], isIPv6 ? NfFamily.Ip6 : NfFamily.Ip);
        Assert.That(guard.Repair(), Is.Not.Empty);

        // The host's own neighbour discovery must pass.
        Array.ForEach(["neighbour", "host", "server"], name => net.Script(name, "ip neighbour flush all"));
        Task<string> request = TestNet.AskTcp(net["neighbour"], address, 80);
        Assert.That(passes ? await request : await TestNet.UnlessDropped(request), passes ? Does.StartWith("server") : Is.Null);
        Assert.That(await TestNet.AskTcp(net["host"], address, 80), Does.StartWith("server"));
        Assert.That(guard.Repair(), Is.Empty);

        using Rtnetlink links = Rtnetlink.Open(net["host"]);
        Assert.That(ForwardingGuard.IsCard(links.GetLink(inner)), Is.EqualTo(!passes || extra == "masquerade"));
    }
}
