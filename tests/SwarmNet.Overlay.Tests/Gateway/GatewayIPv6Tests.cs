using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Gateway;

[Category("Kernel")]
public sealed class GatewayIPv6Tests
{
    [Test]
    public async Task The_host_has_rules_for_IPv6_only_once_a_namespace_wants_egress()
    {
        using var net = new TestNet();
        net.Switch("lan", "eth0", ("host", "192.0.2.1/24"), ("world", "192.0.2.2/24"));
        net.Script("host", "ip addr add 2001:db8::1/64 dev eth0 nodad; ip addr add fe80::9/64 dev eth0 nodad");
        net.Exec("world", "ip addr add 2001:db8::2/64 dev eth0 nodad");
        net.ServeTcp(net["world"], 80, "world", "::");
        using HostGateway gateway = HostGateway.Open(new() { Namespace = net["host"], IPv6Subnet = IPNetwork.Parse("fd00:1::/64") });
        gateway.Attach(net.Add("plain"), "eth0");
        Assert.That(net.Exec("host", "nft list tables"), Does.Not.Contain("ip6"));

        gateway.Attach(net.Add("dual"), new GatewayEnd("eth0") { WantsIPv6Egress = true });
        Assert.That(await TestNet.AskTcp(net["dual"], "2001:db8::2", 80), Is.EqualTo("world 2001:db8::1"));
    }

    [Test]
    public async Task Open_namespaces_reach_each_other_and_the_world_which_reaches_only_their_published_ports()
    {
        using var net = new TestNet();
        net.Switch("lan", "eth0", ("host", "192.0.2.1/24"), ("world", "192.0.2.2/24"));
        net.Exec("host", "ip addr add 2001:db8::1/64 dev eth0 nodad");
        net.Exec("host", "ip addr add fe80::9/64 dev eth0 nodad");
        net.Script("world", "ip addr add 2001:db8::2/64 dev eth0 nodad; ip route add fd00:1::/64 via 2001:db8::1");
        var options = new HostGatewayOptions { Namespace = net["host"], IPv6Subnet = IPNetwork.Parse("fd00:1::/64") };
        using HostGateway gateway = HostGateway.Open(options);
        IPAddress first = gateway.AttachDualStack(net.Add("a"), "eth0");
        gateway.AttachDualStack(net.Add("b"), "eth0");
        Assert.That(gateway.AttachDualStack(net["a"], "eth0"), Is.EqualTo(first));
        Assert.That(gateway.IPv6Of(first)?.ToString(), Is.EqualTo("fd00:1::2"));
        net.ServeTcp(net["a"], 80, "a", "::");
        net.ServeUdp(net["a"], 53, "a", "::");
        net.ServeTcp(net["world"], 80, "world", "::");
        gateway.SetIPv6Ports([new(ProtocolType.Tcp, 8080, [new(first, 80)]), new PublishedPort(ProtocolType.Udp, 5353, [new(first, 53)])]);

        Assert.That(await TestNet.AskTcp(net["b"], "fd00:1::2", 80), Is.EqualTo("a fd00:1::3"));
        Assert.That(await TestNet.AskTcp(net["host"], "fd00:1::2", 80), Is.EqualTo("a fd00:1::1"));
        Assert.That(await TestNet.AskTcp(net["a"], "2001:db8::2", 80), Is.EqualTo("world 2001:db8::1"));
        Assert.That(await TestNet.AskTcp(net["world"], "2001:db8::1", 8080), Is.EqualTo("a 2001:db8::2"));
        Assert.That(await TestNet.AskTcp(net["a"], "2001:db8::1", 8080), Is.EqualTo("a fd00:1::1"));
        Assert.That(await TestNet.AskUdp(net["world"], "2001:db8::1", 5353), Does.EndWith("a 2001:db8::2"));

        // The published port's answer comes after the direct datagram would have arrived.
        using Socket unpublished = TestNet.OpenSocket(net["a"], SocketType.Dgram, family: 10);
        unpublished.Bind(new IPEndPoint(IPAddress.IPv6Any, 54));
        using Socket client = TestNet.OpenSocket(net["world"], SocketType.Dgram, family: 10);
        client.SendTo([1], new IPEndPoint(IPAddress.Parse("fd00:1::2"), 54));
        await TestNet.AskUdp(client, "2001:db8::1", 5353);
        Assert.That(unpublished.Available, Is.Zero);

        Assert.That(gateway.Repair(inspectOnly: true), Is.Empty);
        net.Exec("host", "ip route del fd00:1::2/128");
        Assert.That(gateway.RepairRoutes(), Has.Count.EqualTo(1));
        Assert.That(await TestNet.AskTcp(net["b"], "fd00:1::2", 80), Is.EqualTo("a fd00:1::3"));

        HostGateway.Open(options with { IPv6Subnet = null }).Dispose();
        Assert.That(net.Exec("host", "nft list tables"), Does.Not.Contain("ip6"));
    }
}
