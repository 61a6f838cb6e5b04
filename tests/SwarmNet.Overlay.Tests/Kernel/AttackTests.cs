using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Encryption;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Kernel;

/// <summary>A machine next to the hosts, and a task that may write any frame, do their worst: two hosts, a task on each, a bad one beside the first.</summary>
[Category("Kernel")]
public sealed class AttackTests
{
    private const ushort Port = 7000;
    private TestNet _net = null!;
    private TestHost[] _hosts = null!;

    [SetUp]
    public void Build()
    {
        _net = new TestNet();
        _net.Switch("underlay", "eth0", ("host1", "10.99.0.1/24"), ("host2", "10.99.0.2/24"), ("stranger", "10.99.0.50/24"));
        _hosts = [new TestHost(_net, 1), new TestHost(_net, 2)];
        _hosts[0].AddTask("task1", 11);
        _hosts[1].AddTask("task2", 12);
        _hosts[0].AddTask("bad", 13);
        foreach (TestHost host in _hosts)
        {
            host.Demo.SetPeers(ThreeHostsTests.AllPeers("10.0.1"));
            host.Ingress.SetPeers(ThreeHostsTests.AllPeers("10.0.0"));
        }

        _net.ServeTcp(_net["task1"], 80, "task1");
        _net.ServeTcp(_net["task2"], 80, "task2");
    }

    [TearDown]
    public void Remove()
    {
        foreach (TestHost host in _hosts)
        {
            host.Dispose();
        }

        _net.Dispose();
    }

    [Test]
    public async Task Only_known_tunnel_ends_are_heard_in_a_network()
    {
        using Socket task = TestNet.OpenSocket(_net["task1"], SocketType.Dgram);
        task.Bind(new IPEndPoint(IPAddress.Any, Port));

        // A link that has just come up may lose its first packets: then once more.
        var hears = false;
        for (var tries = 0; tries < 20 && !hears; tries++)
        {
            hears = await Hears("10.99.0.50");
        }

        Assert.That(hears, "without a guard a stranger is heard");

        using (var guard = TunnelGuard.Open(_net["host1"], 4789, AddressFamily.InterNetwork))
        {
            guard.Protect(4097);
            await Task.Delay(TestHost.FastPathLease * 2 ?? TimeSpan.Zero); // who was heard a moment ago has a lease
            Assert.That(await Hears("10.99.0.50"), Is.False);
            Assert.That(guard.SetPeers(4097, [IPAddress.Parse("10.99.0.2")]), Is.EqualTo(1));
            Assert.That(guard.SetPeers(4097, [IPAddress.Parse("10.99.0.2")]), Is.Zero);
            Assert.That(await Hears("10.99.0.50"), Is.False);
            Assert.That(await TestNet.AskTcp(_net["task2"], "10.0.1.11", 80), Does.StartWith("task1"));
            Assert.That(await TestNet.AskTcp(_net["task1"], "10.0.1.12", 80), Does.StartWith("task2"));
        }

        // The process is gone, its successor goes on.
        Assert.That(await Hears("10.99.0.50"), Is.False);
        using (var guard = TunnelGuard.Open(_net["host1"], 4789, AddressFamily.InterNetwork))
        {
            guard.Protect(4097);
            Assert.That(await TestNet.AskTcp(_net["task2"], "10.0.1.11", 80), Does.StartWith("task1"), "known peers stay so");
            Assert.That(guard.Repair(), Is.Empty);
            Assert.That(_net.Exec("host1", "nft list ruleset"), Does.Contain("0.16.1.0 . 10.99.0.2"), "who looks at the rules sees them");
            _net.Exec("host1", "nft flush chain inet swarmnet_tunnels input");
            Assert.That(await Hears("10.99.0.50"), Is.True);
            Assert.That(guard.Repair().Single().ToString(), Is.EqualTo("rules of chain input of table swarmnet_tunnels was altered"));
            await Task.Delay(TestHost.FastPathLease * 2 ?? TimeSpan.Zero);
            Assert.That(await Hears("10.99.0.50"), Is.False);
            guard.SetPeers(4097, []);
            Assert.That(await Hears("10.99.0.2"), Is.False, "a host that has nothing left in the network");
            guard.Remove(4097);
            Assert.That(await Hears("10.99.0.50"), Is.True, "another network's matter");
            guard.Delete();
            Assert.That(_net.Exec("host1", "nft list tables"), Does.Not.Contain("tunnels"));
        }

        async Task<bool> Hears(string source)
        {
            ForgedFrame.Send(_net["stranger"], source, "10.99.0.1", 4097, "10.0.1.11", Port);
            return task.Poll(TimeSpan.FromMilliseconds(500), SelectMode.SelectRead)
                && await task.ReceiveAsync(new byte[64], CancellationToken.None) > 0;
        }
    }

    [Test]
    public async Task From_the_ingress_network_a_host_is_reached_by_published_ports_only()
    {
        _net.ServeTcp(_net["host1"], 22, "host1", "::");
        _net.ServeTcp(_net["bad"], 80, "bad");
        _hosts[0].Mesh.SetPorts([new PublishedPort(ProtocolType.Tcp, 8080, [new PortBackend(IPAddress.Parse("10.0.0.12"), 80)])]);
        _hosts[1].Mesh.SetPorts([new PublishedPort(ProtocolType.Tcp, 8080, [new PortBackend(IPAddress.Parse("10.0.0.12"), 80)])]);
        foreach (string from in new[] { "bad", "task2" })
        {
            Assert.That(await Connects(from, "10.0.0.101", 22), Is.False, $"{from} on the ingress network");
            Assert.That(await TestNet.AskTcp(_net[from], "10.0.0.101", 8080), Does.StartWith("task2"), $"{from}: a published port");
        }

        using Rtnetlink host = Rtnetlink.Open(_net["host1"]);
        int ingress = host.GetLink(TestHost.IngressInterface).Index;
        Assert.That(host.GetAddresses(ingress).Select(static address => address.Address.AddressFamily), Is.All.EqualTo(AddressFamily.InterNetwork), "nor by IPv6");
        Assert.That(await TestNet.AskTcp(_net["stranger"], "10.99.0.1", 22), Does.StartWith("host1"), "what the host serves elsewhere is its owner's matter");
        Assert.That(await TestNet.AskTcp(_net["host1"], "10.0.0.13", 80), Is.EqualTo("bad 10.0.0.101"), "answers come back");

        async Task<bool> Connects(string from, string address, int port)
        {
            using Socket socket = TestNet.OpenSocket(_net[from], SocketType.Stream);
            using var patience = new CancellationTokenSource(700);
            try
            {
                await socket.ConnectAsync(IPAddress.Parse(address), port, patience.Token);
                return true;
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException)
            {
                return false;
            }
        }
    }

    [TestCase("eth0")]
    [TestCase("eth1")]
    [TestCase("eth2")]
    public async Task A_task_does_not_become_a_router_of_its_host_or_its_neighbours(string interfaceName)
    {
        using (var links = Rtnetlink.Open(_net["bad"]))
        {
            RawFrame.Send(_net["bad"], interfaceName, RawFrame.RouterAdvertisement(links.GetLink(interfaceName).Address!.Value));
        }

        // By the hosts' own segment it works: the frame is a good one.
        RawFrame.Send(_net["stranger"], "eth0", RawFrame.RouterAdvertisement(OverlayNetwork.MacOf(IPAddress.Parse("10.99.0.50"))));
        await TestNet.Until(() => Routers("host1").Contains("dev eth0", StringComparison.Ordinal), TimeSpan.FromSeconds(5), "the stranger is a router");
        Assert.That(Routers("host1").Split('\n', StringSplitOptions.RemoveEmptyEntries), Has.Length.EqualTo(1));
        Assert.That(Routers("task1"), Is.Empty);

        string Routers(string name) => _net.Exec(name, "ip -6 route show default");
    }

    [Test]
    public async Task A_task_does_not_speak_in_its_neighbours_name()
    {
        _hosts[0].AddTask("client", 14);
        IPAddress victim = IPAddress.Parse("10.0.1.11");
        MacAddress bad = OverlayNetwork.MacOf(IPAddress.Parse("10.0.1.13"));
        Assert.That(await TestNet.AskTcp(_net["client"], "10.0.1.11", 80), Is.EqualTo("task1 10.0.1.14"));
        RawFrame.Send(_net["bad"], "eth0", RawFrame.Arp(bad, victim));
        RawFrame.Send(_net["bad"], "eth0", RawFrame.Nonsense(OverlayNetwork.MacOf(victim)));

        // In order behind them, and allowed: once it is known, the others have been dealt with.
        RawFrame.Send(_net["bad"], "eth0", RawFrame.Arp(bad, IPAddress.Parse("10.0.1.13")));
        await TestNet.AskTcp(_net["client"], "10.0.1.11", 80);
        Assert.That(_net.Exec("client", "ip neigh show 10.0.1.11 dev eth0"), Does.Contain("02:42:0a:00:01:0b"));
        Assert.That(TestNet.ExecPath(Path.Combine(_net.Folder, "host1-demo"), "bridge fdb show br br0"), Does.Not.Contain("02:42:0a:00:01:0b dev ep0a00010d"));
        Assert.That(_hosts[0].Demo.HasSenderGuard, Is.True);
        Assert.That(TestNet.ExecPath(Path.Combine(_net.Folder, "host1-demo"), "nft list ruleset"), Does.Contain("10.0.1.13"));
        Assert.That(_hosts[0].Demo.Repair(), Is.Empty);
    }
}
