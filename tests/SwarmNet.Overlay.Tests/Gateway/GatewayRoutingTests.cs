using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Gateway;

[Category("Kernel")]
public sealed class GatewayRoutingTests
{
    [Test]
    public async Task A_neighbour_with_a_route_to_the_subnet_reaches_only_translated_ports([Values] bool isOpen, [Values] bool isTracked)
    {
        using var net = new TestNet();
        net.Switch("lan", "eth0", ("host", "192.0.2.1/24"), ("world", "192.0.2.2/24"));
        using HostGateway gateway = HostGateway.Open(new HostGatewayOptions { Namespace = net["host"] });
        IPAddress task = gateway.Attach(net.Add("task"), "eth0", isOpen);
        net.Exec("world", $"ip route add {task} via 192.0.2.1");
        net.Script("host", $$"""
            nft add table ip test
            nft add chain ip test ports '{ type nat hook prerouting priority -100; }'
            nft add rule ip test ports udp dport 5353 dnat to {{task}}:53
            nft add chain ip test early '{ type filter hook prerouting priority -300; }'
            nft add rule ip test early udp dport 54 {{(isTracked ? "accept" : "notrack")}}
            """);
        net.ServeUdp(net["task"], 53, "task");
        net.ServeTcp(net["task"], 80, "task");
        net.ServeTcp(net["world"], 80, "world");
        using Socket unpublished = TestNet.OpenSocket(net["task"], SocketType.Dgram);
        unpublished.Bind(new IPEndPoint(IPAddress.Any, 54));

        // The published port's answer comes after the direct datagram would have arrived.
        using Socket client = TestNet.OpenSocket(net["world"], SocketType.Dgram);
        client.SendTo([1], new IPEndPoint(task, 54));
        Assert.That(await TestNet.AskUdp(client, "192.0.2.1", 5353), Does.EndWith("task 192.0.2.2"));
        Assert.That(unpublished.Available, Is.Zero);
        Assert.That(await TestNet.AskTcp(net["task"], "192.0.2.2", 80), Is.EqualTo("world 192.0.2.1"));
        Assert.That(await TestNet.AskTcp(net["host"], $"{task}", 80), Does.StartWith("task"));
    }
}
