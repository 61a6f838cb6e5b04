using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;
using static System.Net.IPAddress;

namespace SwarmNet.Overlay.Paths;

/// <summary>Three hosts with a task each. Host 1 watches, and nothing runs on the others.</summary>
[Category("Kernel")]
[TestFixture(false)]
[TestFixture(true)]
public sealed class PathWatchTests(bool isFast)
{
    private static readonly IPAddress[] s_second = [Parse("10.99.0.2")];
    private static readonly OverlayPeer[] s_peers =
        [.. Enumerable.Range(1, 3).Select(host => new OverlayPeer(Parse($"10.0.1.1{host}"), Parse($"10.99.0.{host}")))];

    private readonly SkippingClock _clock = new();
    private TestNet _net = null!;
    private TestHost[] _hosts = null!;
    private PathWatch _watch = null!;

    [OneTimeSetUp]
    public void Build()
    {
        _net = new TestNet();
        _net.Switch("underlay", "eth0", ("host1", "10.99.0.1/24"), ("host2", "10.99.0.2/24"), ("host3", "10.99.0.3/24"));
        _hosts = [.. Enumerable.Range(1, 3).Select(number => _net.Own(new TestHost(_net, number, isolated: true)))];
        Array.ForEach(isFast ? _hosts : [], host => host.UseFastPath(TimeSpan.FromMilliseconds(100)));
        Array.ForEach(_hosts, host => host.AddTask($"task{host.Number}", 10 + host.Number));
    }

    [OneTimeTearDown]
    public void Remove() => _net.Dispose();

    [SetUp]
    public void Watch()
    {
        Array.ForEach(_hosts, host => host.Demo.SetPeers(s_peers));
        _watch = new PathWatch(_hosts[0].Demo, _clock);
    }

    [TearDown]
    public void Restore()
    {
        _watch.Dispose();
        Heal();
    }

    [TestCase("ip saddr { 10.99.0.1, 10.99.0.2 } ip daddr { 10.99.0.1, 10.99.0.2 }")]
    [TestCase("ip saddr 10.99.0.1 ip daddr 10.99.0.2")]
    [TestCase("ip saddr 10.99.0.2 ip daddr 10.99.0.1 udp dport 4789")]
    public void A_cut_path_drains_its_backends_until_it_works_again(string packets)
    {
        var service = new VirtualService(Parse("10.0.1.100"), [.. s_peers.Select(peer => new Backend(peer.EndpointIp))]);
        var port = new PublishedPort(ProtocolType.Tcp, 80, [.. s_peers.Select(peer => new PortBackend(peer.EndpointIp, 80))]);
        Assert.That(Pass(7), Is.Zero);
        Drop(packets);
        Assert.That((Pass(11), _watch.Unreachable), Is.EqualTo((1, s_second)));
        Assert.That(_watch.Drain(service).Backends.Select(backend => backend.Weight), Is.EqualTo((int[])[1, 0, 1]));
        Assert.That(_watch.Drain(port).Backends.Select(backend => backend.Weight), Is.EqualTo((int[])[1, 0, 1]));
        Assert.That(_hosts[0].Demo.Inspect(), Is.Empty);

        Heal();
        Assert.That((Pass(12, hasTraffic: false), _watch.Drain(service)), Is.EqualTo((1, service)));
    }

    [Test]
    public void Loss_a_silent_task_and_flushed_rules_are_no_broken_path_and_no_task_sees_a_probe()
    {
        Drop("udp dport 4789 numgen random mod 10 == 0");
        _net.Script("task2", "nft 'table inet silent { chain c { type filter hook input priority 0; policy drop; }; }'");
        Assert.That(Pass(100), Is.Zero);
        Assert.That(CountIcmp(_hosts[1].Demo.Namespace, "InEchos"), Is.Positive);
        Assert.That(CountIcmp(_net["task1"], "InEchoReps"), Is.Zero);

        TestNet.ExecPath(_hosts[0].Demo.Namespace.Path, "nft flush table netdev swarmnet_paths");
        Assert.That(Pass(20), Is.Zero);
    }

    [Test]
    public void A_foreign_host_and_one_that_has_left_are_not_judged()
    {
        _watch = new PathWatch(_hosts[0].Demo, _clock) { IsForeign = Parse("10.99.0.3").Equals };
        Drop("udp dport 4789");
        Assert.That((Pass(11), _watch.Unreachable), Is.EqualTo((1, s_second)));
        _hosts[0].Demo.SetPeers([s_peers[2]]);
        Assert.That((Pass(5), _watch.Unreachable.Count), Is.EqualTo((1, 0)));
    }

    [Test]
    public void Probes_and_their_answers_are_no_traffic()
    {
        Pass(1);

        // A task that confirms a stale neighbour sends a frame of its own.
        Array.ForEach(["task1", "task3"], task => _net.Exec(task, "ip neighbour flush all"));
        Thread.Sleep(300);
        long start = System.Diagnostics.Stopwatch.GetTimestamp(), probes = CountIcmp(_hosts[2].Demo.Namespace, "InEchos");
        Pass(6, hasTraffic: false);
        Assert.That(CountIcmp(_hosts[2].Demo.Namespace, "InEchos"), Is.GreaterThan(probes));
        foreach (TestHost host in (TestHost[])[_hosts[0], _hosts[2]])
        {
            using var links = Netlink.Route.Rtnetlink.Open(host.Demo.Namespace);
            int tunnel = links.GetLink("vxlan0").Index;
            Assert.That(links.GetRecentDestinations(tunnel, System.Diagnostics.Stopwatch.GetElapsedTime(start)), Is.Empty);
            Assert.That(links.GetRecentDestinations(tunnel, TimeSpan.FromHours(1)), Is.Not.Empty);
        }
    }

    private static long CountIcmp(Linux.NetworkNamespace ns, string counter)
    {
        string[][] rows = [.. ns.TryReadProcNet("snmp")!.Split('\n').Select(line => line.Split(' ')).Where(row => row[0] == "Icmp:")];
        return long.Parse(rows[1][Array.IndexOf(rows[0], counter)]);
    }

    private void Drop(string packets) =>
        _net.Script("underlay", $"nft 'table bridge cut {{ chain c {{ type filter hook forward priority 0; {packets} drop; }}; }}'");

    private void Heal() => _net.Exec("underlay", "nft flush ruleset");

    /// <summary>Lets seconds pass in which tasks 1 and 2 send datagrams to all. Returns how often the verdicts have changed.</summary>
    private int Pass(int seconds, bool hasTraffic = true)
    {
        using Socket first = TestNet.OpenSocket(_net["task1"], SocketType.Dgram);
        using Socket second = TestNet.OpenSocket(_net["task2"], SocketType.Dgram);
        int changes = 0;
        for (int i = 0; i < seconds; i++)
        {
            foreach (OverlayPeer peer in hasTraffic ? s_peers : [])
            {
                Array.ForEach([first, second], socket => socket.SendTo([1], new IPEndPoint(peer.EndpointIp, 9)));
            }

            Thread.Sleep(20);
            _clock.Seconds++;
            changes += _watch.Check() ? 1 : 0;
        }

        return changes;
    }
}

internal sealed class SkippingClock : TimeProvider
{
    public long Seconds { get; set; }

    public override long TimestampFrequency => 1;

    public override long GetTimestamp() => Seconds;
}
