using System.Net;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Kernel;

[Category("Kernel")]
public sealed class ForwardingMasqueradeTests
{
    [Test]
    public async Task A_forwarded_client_reaches_a_neighbour_with_the_servers_address_also_after_a_repair()
    {
        using var net = new TestNet();
        net.Switch("tunnel", "tun0", ("client", "10.9.0.2/24"), ("server", "10.9.0.1/24"));
        net.Switch("project", "eth1", ("server", "10.0.1.2/24"), ("web", "10.0.1.3/24"));
        net.Exec("client", "ip route add default via 10.9.0.1");
        net.Script("server", "echo 1 >/proc/sys/net/ipv4/ip_forward");
        net.ServeTcp(net["web"], 80, "web");

        ForwardingMasquerade masquerade = net.Own(ForwardingMasquerade.Open(net["server"], [("eth1", IPNetwork.Parse("10.0.1.0/24"))]));
        Assert.That(await TestNet.AskTcp(net["client"], "10.0.1.3", 80), Is.EqualTo("web 10.0.1.2"));
        Assert.That(masquerade.Repair(), Is.Empty);

        net.Exec("server", "nft flush ruleset");
        Assert.That(masquerade.Repair(), Is.Not.Empty);
        Assert.That(await TestNet.AskTcp(net["client"], "10.0.1.3", 80), Is.EqualTo("web 10.0.1.2"));
    }
}
