using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Networks;
using static SwarmNet.Overlay.Acceleration.FastPathLab;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>What the kernel's path refuses, the fast path does not carry.</summary>
[Category("Kernel")]
public sealed class FastPathGuardTests
{
    private static readonly TimeSpan _lease = TimeSpan.FromMilliseconds(100);

    [TestCase("host1", "output", "udp dport 4789")]
    [TestCase("host1", "postrouting", "ip daddr 10.99.0.2")]
    [TestCase("host2", "prerouting", "iifname eth0")]
    [TestCase("host2", "input", "ip saddr 10.99.0.1 udp dport 4789")]
    public void A_firewall_rule_stops_a_flow_that_never_pauses(string host, string hook, string match)
    {
        using var lab = new FastPathLab(_lease);
        Socket a = lab.Udp("a"), c = lab.Udp("c");
        while (lab.Hosts[1].Demo.FastPathCounts!.Value.Received == 0)
        {
            Assert.That(Arrives(a, c, expected: true), Is.True);
        }

        lab.Net.Exec(host, $"nft \"add table inet test; add chain inet test c {{ type filter hook {hook} priority 0; }}; "
            + $"add rule inet test c {match} drop\"");
        for (long end = Environment.TickCount64 + (2 * (long)_lease.TotalMilliseconds); Environment.TickCount64 < end;)
        {
            a.SendTo(new byte[100], c.LocalEndPoint!);
            Drain(c);
        }

        Assert.That(Arrives(a, c, expected: false), Is.False);
        lab.Net.Exec(host, "nft delete table inet test");
        Assert.That(Arrives(a, c, expected: true), Is.True);
    }

    [Test]
    public void A_machine_that_the_tunnel_guard_refuses_gets_no_lease()
    {
        using var lab = new FastPathLab(LongLease);
        TunnelGuard guard = lab.Net.Own(TunnelGuard.Open(lab.Net["host2"], 4789, AddressFamily.InterNetwork));
        guard.SetPeers(4097, [IPAddress.Parse("10.99.0.1")]);
        Socket a = lab.Udp("a"), c = lab.Udp("c", port: 9), outside = lab.Udp("outside", "10.99.0.50");
        for (int round = 0; round < 3; round++)
        {
            Assert.That(Arrives(a, c, expected: true), Is.True);
            outside.SendTo(TunnelPacket(4097), IPEndPoint.Parse("10.99.0.2:4789"));
            Assert.That(c.Poll(TimeSpan.FromMilliseconds(100), SelectMode.SelectRead), Is.False);
        }

        guard.SetPeers(4097, [IPAddress.Parse("10.99.0.50")]);
        outside.SendTo(TunnelPacket(4097), IPEndPoint.Parse("10.99.0.2:4789"));
        Assert.That(c.Poll(TestNet.Patience, SelectMode.SelectRead), Is.True, "the packet itself is valid");
    }

    [Test]
    public void A_lease_in_one_network_opens_no_other()
    {
        using var lab = new FastPathLab(LongLease);
        Socket c = lab.Udp("c", port: 9), outside = lab.Udp("outside", "10.99.0.50");
        foreach ((uint vni, bool arrives) in new[] { (4097u, true), (4097u, true), (4096u, false), (4098u, false) })
        {
            Drain(c);
            outside.SendTo(TunnelPacket(vni), IPEndPoint.Parse("10.99.0.2:4789"));
            Assert.That(c.Poll(arrives ? TestNet.Patience : TimeSpan.FromMilliseconds(100), SelectMode.SelectRead), Is.EqualTo(arrives));
        }
    }

    [TestCase("host1", "10.99.0.1", TestName = "A_process_of_the_host_cannot_teach_it_a_route")]
    [TestCase("b", "0.0.0.0", TestName = "A_task_cannot_teach_it_a_route_through_the_gateway")]
    public void Tunnel_packets_of_others_teach_it_nothing(string sender, string address)
    {
        using var lab = new FastPathLab(LongLease);
        Socket a = lab.Udp("a"), c = lab.Udp("c"), listener = lab.Udp("outside", "10.99.0.50", 4789);
        lab.Udp(sender, address).SendTo(TunnelPacket(4097), listener.LocalEndPoint!);
        Assert.That(listener.Poll(TestNet.Patience, SelectMode.SelectRead), Is.True);
        Assert.That(lab.Hosts[0].FastPath!.Maps.Routes.ToList(), Is.Empty);
        Assert.That(Arrives(a, c, expected: true), Is.True);
    }

    [Test]
    public void A_task_cannot_send_with_the_MAC_address_of_another([Values("b", "c")] string target, [Values("0c", "0d", "77")] string mac)
    {
        using var lab = new FastPathLab(LongLease);
        Socket a = lab.Udp("a"), to = lab.Udp(target);
        Assert.That(Arrives(a, to, expected: true) && Arrives(a, to, expected: true), Is.True);
        lab.Net.Script("a", $"ip link set eth0 address 02:42:0a:00:01:{mac}; "
            + $"ip neighbour replace {AddressOf(target)} lladdr {OverlayNetwork.MacOf(AddressOf(target))} dev eth0");
        Assert.That(Arrives(a, to, expected: false), Is.False);
    }

    [Test]
    public void What_the_host_routes_into_the_transit_link_reaches_no_task_whatever_its_mark()
    {
        using var lab = new FastPathLab(LongLease);
        using Rtnetlink links = Rtnetlink.Open(lab.Hosts[0].Demo.Namespace);
        lab.Net.Script("host1", "ip route add 10.0.1.11 dev swarm_fp001001; "
            + "ip neighbour add 10.0.1.11 lladdr 02:42:0a:00:01:0b dev swarm_fp001001");
        Socket sender = lab.Udp("host1", "10.99.0.1");
        sender.SetRawSocketOption(1, 36, BitConverter.GetBytes(links.GetLink("ep0a00010b").Index)); // SOL_SOCKET, SO_MARK
        Assert.That(Arrives(sender, lab.Udp("a"), expected: false), Is.False);
        Assert.That(lab.Hosts[0].Demo.FastPathCounts!.Value.Received, Is.Positive, "it did cross the link");
    }

    [Test]
    public async Task The_kernel_decapsulates_for_an_endpoint_that_may_forward()
    {
        using var lab = new FastPathLab(LongLease);
        lab.Hosts[1].Demo.DetachEndpoint(AddressOf("c"));
        lab.Hosts[1].Demo.AttachEndpoint(lab.Net["c"], "eth0", AddressOf("c"));
        await ExchangeAsync(await lab.ConnectAsync("a", "c"));
        Assert.That(lab.Hosts[1].Demo.FastPathCounts!.Value, Has.Property("Sent").GreaterThan(0).And.Property("Received").Zero);
    }

    /// <summary>The UDP payload of a VXLAN packet that holds a datagram from task a to port 9 of task c.</summary>
    private static byte[] TunnelPacket(uint vni) => Convert.FromHexString(
        $"08000000{vni:x6}00" + "02420a00010d" + "02420a00010b" + "0800"
        + "4500001d00000000401164b90a00010b0a00010d" + "0009000900090000" + "2a");
}
