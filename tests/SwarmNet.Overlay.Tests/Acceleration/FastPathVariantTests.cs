using System.Net;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Networks;
using static SwarmNet.Overlay.Acceleration.FastPathLab;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path with other protocols, subnets, uplinks and kernels.</summary>
[Category("Kernel")]
public sealed class FastPathVariantTests
{
    [Test]
    public async Task It_carries_IPv6([Values("tx on", "tx off gro on")] string offloads)
    {
        using var lab = new FastPathLab(LongLease);
        Array.ForEach(lab.Hosts, host => lab.Net.Exec(host.Name, $"ethtool -K eth0 {offloads}"));
        Array.ForEach(lab.Hosts, host => lab.Net.Exec("underlay", $"ethtool -K p-{host.Name} {offloads}"));
        lab.AddIPv6("a", "c");
        await lab.AssertFastAsync(await lab.ConnectAsync("a", "c", "fd00::c"));
    }

    [Test]
    public async Task It_carries_every_subnet()
    {
        using var lab = new FastPathLab(LongLease);
        OverlayPeer[] peers =
            [.. lab.Hosts.Select(static host => new OverlayPeer(IPAddress.Parse($"10.0.3.1{host.Number}"), IPAddress.Parse(host.Ip)))];
        var networks = lab.Hosts.Zip(peers, (host, own) =>
        {
            OverlayNetwork network = lab.Net.Own(OverlayNetwork.Open(host.Demo.Options with
            {
                Vni = 5000,
                MoreSubnets = [new(5001, IPv4Prefix.Parse("10.0.3.0/24"), IPAddress.Parse("10.0.3.1"))],
                NamespacePath = host.Demo.Options.NamespacePath + "2",
            }));
            network.AttachEndpoint(lab.Net.Add($"second{host.Number}"), "eth0", own.EndpointIp);
            network.DeclareNoForwarding(own.EndpointIp);
            network.SetPeers(peers);
            network.UseFastPath(host.FastPath);
            return network;
        }).ToList();

        await lab.AssertFastAsync(await lab.ConnectAsync("second1", "second2", "10.0.3.12"));
        Assert.That(networks[0].Inspect(), Is.Empty);
        networks[0].SetPeers([peers[1] with { Vtep = IPAddress.Parse("10.99.0.50") }]);
        Assert.That(Arrives(lab.Udp("second1", "10.0.3.11"), lab.Udp("second2", "10.0.3.12"), expected: false), Is.False);
    }

    [Test]
    public async Task It_uses_an_uplink_without_an_Ethernet_header([Values(1, 2)] int fastHosts)
    {
        using var lab = new FastPathLab(LongLease, fastHosts);
        TunDevice[] ends = [.. lab.Hosts.Select(host => lab.Net.Own(TunDevice.Open(new TunOptions { Name = "up0" }, host.Namespace)))];
        lab.MoveUplinks("up0");
        Task[] wires =
            [.. ends.Select((end, i) => Task.Factory.StartNew(() => Forward(end, ends[1 - i]), TaskCreationOptions.LongRunning))];
        try
        {
            lab.AddIPv6("a", "c");
            await ExchangeAsync(await lab.ConnectAsync("a", "c"));
            await ExchangeAsync(await lab.ConnectAsync("a", "c", "fd00::c"));

            // A host on the kernel's path sends checksums, which nothing on this link verifies.
            FastPathCounts counts = lab.Hosts[0].Demo.FastPathCounts!.Value;
            Assert.That(counts.Sent, Is.GreaterThan(20));
            Assert.That(fastHosts == 2 ? counts.Received : lab.Misses(FastPathMiss.Checksum), Is.GreaterThan(1000));
        }
        finally
        {
            Array.ForEach(lab.Hosts, host => lab.Net.Exec(host.Name, "ip link delete up0"));
            await Task.WhenAll(wires);
        }

        static void Forward(TunDevice from, TunDevice to)
        {
            try
            {
                for (byte[] packet = new byte[2000]; ;)
                {
                    to.Packets.Write(packet, 0, from.Packets.Read(packet));
                }
            }
            catch (Exception e) when (e is IOException or ArgumentException)
            {
                // One of the links has been deleted.
            }
        }
    }

    [Test]
    public void Packets_with_a_congestion_mark_take_it_and_keep_the_mark([Values] bool isIPv6)
    {
        using var lab = new FastPathLab(LongLease, fastHosts: 1);
        PacketSocket outside = lab.PacketSocket("outside", capturesOutgoing: null), task = lab.PacketSocket("a", capturesOutgoing: false);
        var packet = new TestPacket(isIPv6, TestPacket.Udp, 9, [1, 2, 3]) { TrafficClass = 2 };
        for (ulong round = 0; round < 3; round++)
        {
            outside.Send(TestPacket.Encapsulate(packet.Frame("c", "a"), host: 1, ecn: 3));
            task.ReceiveUntil((packet with { TrafficClass = 3 }).Frame("c", "a").SequenceEqual);
            Assert.That(lab.Hosts[0].Demo.FastPathCounts!.Value.Received, Is.EqualTo(round));
        }
    }

    [Test]
    public async Task Statistics_show_an_address_on_a_link_that_carries_nothing()
    {
        using var lab = new FastPathLab(LongLease);
        lab.Net.Script("host1", "ip link add name idle address 02:00:00:00:00:01 up type bridge; ip address flush dev eth0; "
            + "ip address add 10.99.0.1/32 dev idle; ip route add 10.99.0.0/24 dev eth0");
        FastPath path = lab.Hosts[0].FastPath!;
        path.Repair();
        await ExchangeAsync(await lab.ConnectAsync("a", "c"));
        Assert.That((path.Uplink, path.Statistics!.Fast), Is.EqualTo(("idle", 0)));
        Assert.That(path.Statistics.Misses.Where(static miss => miss.Value > 0).Select(static miss => miss.Key),
            Is.EqualTo([FastPathMiss.OtherLink]));
    }

    [Test]
    public async Task A_task_gets_packets_without_the_hosts_tracked_connection([Values] bool isOldKernel)
    {
        using var lab = new FastPathLab(LongLease, features: isOldKernel ? OldKernel : null);
        lab.Net.Script("host2", "ip link add name br9 address 02:42:0a:63:00:02 up type bridge nf_call_iptables 1; "
            + "ip address flush dev eth0; ip link set eth0 master br9; ip address add 10.99.0.2/24 dev br9");
        lab.Hosts[1].FastPath!.Repair();
        await lab.AssertFastAsync(await lab.ConnectAsync("a", "c"));

        // Translation skips a packet that already has a connection, which br_netfilter gives it where it is loaded.
        lab.Net.Exec("c", "nft \"add table ip test; add chain ip test c { type nat hook prerouting priority 0; }; "
            + "add rule ip test c tcp dport 81 dnat to 10.0.1.13:82\"");
        lab.Net.ServeTcp(lab.Net["c"], 82, "translated");
        Assert.That(await TestNet.AskTcp(lab.Net["a"], "10.0.1.13", 81), Is.EqualTo("translated 10.0.1.11"));
        using Rtnetlink links = Rtnetlink.Open(lab.Net["c"]);
        Assert.That(links.GetLink("eth0").Statistics.ReceivedBytes, Is.GreaterThan(2_000_000));
    }

    [Test]
    public async Task Without_tcx_the_uplinks_filters_are_repaired_replaced_and_removed()
    {
        using var lab = new FastPathLab(LongLease, features: OldKernel);
        TestHost host = lab.Hosts[0];
        var connection = await lab.ConnectAsync("a", "c");
        lab.Net.Exec("host1", "tc qdisc delete dev eth0 clsact");
        Assert.That(host.FastPath!.Repair().Select(static repair => $"{repair}"), Is.EqualTo(["fast path on eth0 was detached"]));
        Assert.That(host.FastPath.Repair(), Is.Empty);
        await lab.AssertFastAsync(connection);

        // The first object stands for a process that was killed.
        lab.Net.Exec("host1", "tc filter add dev eth0 ingress prio 7 bpf bytecode \"1,6 0 0 0\"");
        using (FastPath successor = FastPath.OpenUntested(host.FastPath.Options, OldKernel))
        {
            await ExchangeAsync(connection);
            host.Demo.UseFastPath(successor);
            await ExchangeAsync(connection);
            Assert.That(host.Demo.FastPathCounts!.Value, Has.Property("Sent").GreaterThan(0).And.Property("Received").GreaterThan(0));
            Assert.That(Filters().Split("swarmnet_uplink"), Has.Length.EqualTo(3));

            FastPath.RemoveAbandoned(successor.Options);
            Assert.That(Filters(), Does.Not.Contain("swarmnet").And.Contain("pref 7"));
            host.Demo.UseFastPath(null);
        }

        await ExchangeAsync(connection);

        string Filters() => lab.Net.Script("host1", "tc filter show dev eth0 ingress; tc filter show dev eth0 egress");
    }

    [Test]
    public void Without_tcx_the_owners_ingress_qdisc_is_left_alone()
    {
        using var lab = new FastPathLab(LongLease, fastHosts: 0);
        lab.Net.Exec("host1", "tc qdisc add dev eth0 ingress");
        Assert.That(() => lab.Hosts[0].UseFastPath(LongLease, OldKernel),
            Throws.TypeOf<OverlayException>().With.Message.Contains("clsact"));
        Assert.That(lab.Net.Script("host1", "tc qdisc; tc filter show dev eth0 ingress"), Does.Contain("ingress").And.Not.Contain("bpf"));
    }
}
