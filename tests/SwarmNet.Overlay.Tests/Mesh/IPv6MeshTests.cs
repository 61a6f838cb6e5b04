using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Counting;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>What is particular to IPv6; <see cref="SocketMarkTests"/> has what both families do alike.</summary>
[Category("Kernel")]
public sealed class IPv6MeshTests
{
    private const string Seen = "task fd99::50";
    private const string Proxied = "task ::ffff:10.0.0.101";
    private MeshLab _lab = null!;

    [SetUp]
    public void Build() => _lab = new MeshLab();

    [TearDown]
    public async Task Remove() => await _lab.DisposeAsync();

    [Test]
    public void A_server_tells_where_it_takes_ipv6()
    {
        ServedPort tcp = new(ProtocolType.Tcp, 8080, 80), udp = new(ProtocolType.Udp, 5300, 53);
        using (_lab.Listen(ipv6: false))
        {
            _lab.Net.ServeTcp(_lab.Task, 80, "for itself", "::1");
            Assert.That(_lab.Path.FindIPv6Ports(), Is.EqualTo(new[] { udp }));
        }

        _lab.Net.ServeTcp(_lab.Task, 80, "task", MeshAddress.Of(MeshLab.Backend.Ip).ToString());
        Assert.That(_lab.Path.FindIPv6Ports(), Is.EqualTo(new[] { tcp, udp }));

        _lab.Task.SetSysctl("net.ipv6.conf.all.disable_ipv6", "1");
        Assert.That(_lab.Path.Repair(), Is.Empty, "what its owner has turned off stays so");
        Assert.That(_lab.Path.FindIPv6Ports(), Is.Empty);
    }

    [TestCase("fd99::50", TestName = "A_client_with_the_tasks_own_overlay_address_is_served")]
    [TestCase("fd99::51", TestName = "A_client_in_the_subnet_of_the_tasks_overlay_is_served")]
    public async Task A_client_is_served_whatever_its_address(string taskAddress)
    {
        _lab.Task.SetSysctl("net.ipv6.conf.eth0.disable_ipv6", "0");
        _lab.AddAddress("task", taskAddress);
        Socket listener = _lab.Listen(ipv6: true);
        _lab.Publish(MeshLab.Backend);
        (Socket client, Socket server) = await _lab.ConnectAsync(listener, ipv6: true);
        Assert.That($"{((IPEndPoint)server.RemoteEndPoint!).Address}", Is.EqualTo("fd99::50"));
        await MeshLab.CarryAsync(server, client, 100_000);
    }

    [Test]
    public void A_server_has_no_way_out_by_it()
    {
        foreach (SocketType type in new[] { SocketType.Stream, SocketType.Dgram })
        {
            Socket socket = _lab.Open("task", type, ipv6: true);
            socket.SendTimeout = 5000;
            Assert.That(Assert.Throws<SocketException>(() => socket.Connect(IPAddress.Parse("2001:db8::1"), 443))!.SocketErrorCode, Is.EqualTo(SocketError.NetworkUnreachable));
        }
    }

    [Test]
    public async Task What_cannot_be_translated_is_carried_and_connections_outlive_the_change_of_ways()
    {
        Socket listener = _lab.Listen(ipv6: true);
        _lab.Publish(MeshLab.Backend with { AcceptsIPv6 = false });
        Assert.That(_lab.Net.Exec("host1", "nft list tables ip6"), Is.Empty);
        var carried = await ConnectAsync("::ffff:10.0.0.101");

        _lab.Publish(MeshLab.Backend);
        var translated = await ConnectAsync("fd99::50");

        // Another engine's backend has come; it has the same address here, so that the test sees who is shown.
        _lab.Publish(MeshLab.Backend with { AcceptsIPv6 = false, TranslatesSource = true }, MeshLab.Backend);
        await ConnectAsync("::ffff:10.0.0.101");

        _lab.Publish(MeshLab.Backend);
        foreach ((Socket client, Socket server) in new[] { carried, translated })
        {
            await MeshLab.CarryAsync(client, server);
            await MeshLab.CarryAsync(server, client);
        }

        async Task<(Socket, Socket)> ConnectAsync(string seen)
        {
            (Socket client, Socket server) = await _lab.ConnectAsync(listener, ipv6: true);
            Assert.That(((IPEndPoint)server.RemoteEndPoint!).Address.ToString(), Is.EqualTo(seen));
            return (client, server);
        }
    }

    [Test]
    public async Task Loopback_and_link_local_clients_are_carried()
    {
        Serve();
        _lab.AddAddress("stranger", "fe80::50");
        _lab.AddAddress("host1", "fe80::1");
        using Rtnetlink links = Rtnetlink.Open(_lab.Net["stranger"]);
        int link = links.GetLink("eth0").Index;
        Assert.That(await TestNet.AskTcp(_lab.Net["host1"], "::1", 8080), Is.EqualTo(Proxied));
        Assert.That(await TestNet.AskTcp(_lab.Net["stranger"], $"fe80::1%{link}", 8080), Is.EqualTo(Proxied));
        Assert.That(await TestNet.AskTcp(_lab.Net["stranger"], "fd99::1", 8080, source: $"fe80::50%{link}"), Is.EqualTo(Proxied));
    }

    [Test]
    public void A_host_without_ipv6_is_left_as_it_is()
    {
        _lab.Net["host1"].SetSysctl("net.ipv6.conf.all.disable_ipv6", "1");
        Serve();
        Assert.That(_lab.Net.Exec("host1", "nft list tables ip6"), Is.Empty);
        Assert.That(IPv6Settings.Forwards(_lab.Net["host1"], "eth0"), Is.False);
        Assert.That(_lab.Meshes6[0].Repair(), Is.Empty);
    }

    [Test]
    public async Task Ranges_affinity_and_counters_work_as_over_ipv4()
    {
        _lab.Net.ServeTcp(_lab.Task, 80, "task", "::");
        _lab.Net.ServeTcp(_lab.Task, 9005, "task", "::");
        _lab.SetPorts(
            new PublishedPort(ProtocolType.Tcp, 8080, [MeshLab.Backend]) { Affinity = new ClientAffinity { Timeout = TimeSpan.FromMinutes(1) }, Timeouts = new FlowTimeouts { TcpEstablished = TimeSpan.FromHours(1) } },
            new PublishedPort(ProtocolType.Tcp, 9000, [MeshLab.Backend with { TargetPort = 9000 }, new PortBackend(IPAddress.Parse("10.0.0.13"), 9000, 0) { AcceptsIPv6 = true }]) { LastPort = 9010 });
        PortCounters.Read(_lab.Net["host1"], [(6, 8080)], withBytes: false);
        Assert.That(await AskAsync(), Is.EqualTo(Seen));
        Assert.That(await AskAsync(9005), Is.EqualTo(Seen));
        Assert.That(await TestNet.AskTcp(_lab.Net["host1"], "::1", 8080), Is.EqualTo(Proxied));
        Assert.That(PortCounters.Read(_lab.Net["host1"], [(6, 8080)], withBytes: false)[(6, 8080)], Is.EqualTo(new PortCount(2, 0, 0, 0)));
        Assert.That(_lab.Net.Exec("host1", "nft list map ip6 swarmnet_mesh sticky"), Does.Contain("fd99::50"));
        Assert.That(_lab.Meshes6[0].Repair(), Is.Empty);
    }

    [Test]
    public async Task A_drained_backend_keeps_its_connections_through_a_restart_until_it_is_no_longer_listed()
    {
        _lab.Publish(MeshLab.Backend);
        (Socket client, Socket server) = await _lab.ConnectAsync(_lab.Listen(ipv6: true), ipv6: true);
        _lab.Publish(MeshLab.Backend with { Weight = 0 });
        await _lab.Meshes6[0].DisposeAsync();
        await MeshLab.CarryAsync(client, server);
        _lab.Meshes6[0] = MeshLab.OpenMesh6(_lab.Hosts[0]);
        _lab.Publish(MeshLab.Backend with { Weight = 0 });
        await MeshLab.CarryAsync(client, server);

        _lab.Publish();
        await MeshLab.AssertResetAsync(client);
        Assert.That(_lab.Net.Exec("host1", $"ip -6 neigh show dev {TestHost.IngressInterface} nud permanent"), Is.Empty);
    }

    [Test]
    public async Task A_port_that_somebody_has_with_ipv6_stays_theirs()
    {
        Socket theirs = _lab.Open("host1", SocketType.Dgram, ipv6: true);
        theirs.DualMode = false;
        theirs.Bind(new IPEndPoint(IPAddress.IPv6Any, 5300));
        PublishedPort[] ports = [new(ProtocolType.Udp, 5300, [MeshLab.Backend with { TargetPort = 53 }])];
        Assert.That(_lab.Meshes6[0].SetPorts(ports), Is.EqualTo(new[] { new GuardedPort(ProtocolType.Udp, 5300) }));
        await _lab.Open("stranger", SocketType.Dgram, ipv6: true).SendToAsync(new byte[3], new IPEndPoint(IPAddress.Parse("fd99::1"), 5300));
        theirs.ReceiveTimeout = 10_000;
        Assert.That(theirs.Receive(new byte[8]), Is.EqualTo(3));

        theirs.Dispose();
        Assert.That(_lab.Meshes6[0].SetPorts(ports), Is.Empty);
        _lab.Net.ServeUdp(_lab.Task, 53, "task", "::");
        Assert.That(await TestNet.AskUdp(_lab.Net["stranger"], "fd99::1", 5300), Is.EqualTo(Seen));
    }

    [Test]
    public async Task Only_published_ports_lead_into_the_ingress_network_and_nothing_out_of_it()
    {
        Serve();
        _lab.Net.Exec("stranger", $"ip route add {MeshAddress.Prefix} via fd99::1");
        _lab.Net.Exec("task", "ip neigh add fe80::1 lladdr 02:42:0a:00:00:65 dev eth1");
        _lab.Net.Exec("task", "ip route add fd99::/64 via fe80::1 dev eth1");
        (string From, string To, string Address)[] ways = [("stranger", "task", MeshAddress.Of(MeshLab.Backend.Ip).ToString()), ("task", "host1", "fd99::1"), ("task", "stranger", "fd99::50")];
        Socket[] listeners = [.. ways.Select(way => _lab.Open(way.To, SocketType.Dgram, ipv6: true))];
        Array.ForEach(listeners, static listener => listener.Bind(new IPEndPoint(IPAddress.IPv6Any, 7000)));
        Assert.That(await AskAsync(), Is.EqualTo(Seen), "the host knows the stranger");

        await SendAsync(1);
        _lab.Net.Exec("host1", "nft delete table ip6 swarmnet_mesh");
        await SendAsync(2);
        foreach (Socket listener in listeners)
        {
            listener.ReceiveTimeout = 10_000;
            Assert.That(listener.Receive(new byte[8]), Is.EqualTo(2), "the first to arrive is what was sent without the rules");
        }

        Task SendAsync(int length) => Task.WhenAll(ways.Select(way => _lab.Open(way.From, SocketType.Dgram, ipv6: true).SendToAsync(new byte[length], new IPEndPoint(IPAddress.Parse(way.Address), 7000))));
    }

    [Test]
    public async Task What_somebody_else_changed_is_repaired_and_the_owners_rules_count()
    {
        Serve();
        _lab.Net.Exec("host1", "nft flush ruleset ip6");
        _lab.Net["host1"].SetSysctl($"net.ipv6.conf.{TestHost.IngressInterface}.disable_ipv6", "1");
        _lab.Net["host1"].SetSysctl("net.ipv6.conf.all.forwarding", "0");
        _lab.Net.Exec("task", "ip -6 route flush table 21335");
        Assert.That(_lab.Meshes6[0].Repair(inspectOnly: true).Select(static repair => repair.ToString()), Is.SupersetOf(new[]
        {
            "table swarmnet_mesh was missing", "table swarmnet_user was missing", "forwarding of IPv6 was off",
            "route fd9c:51e3:7a06::/96 was missing", "neighbour fd9c:51e3:7a06::a00:c was missing",
        }));
        Assert.That(_lab.Meshes6[0].Repair(), Has.Count.GreaterThanOrEqualTo(5), "looking changed nothing");
        Assert.That(_lab.Path.Repair(), Has.Count.EqualTo(1));
        Assert.That(await AskAsync(), Is.EqualTo(Seen));
        Assert.That(_lab.Meshes6[0].Repair(), Is.Empty);

        _lab.Net.Exec("host1", "nft add rule ip6 swarmnet_user published ip6 saddr fd99::50 meta l4proto tcp reject with tcp reset");
        Assert.That((await Assert.ThrowsAsync<SocketException>(() => AskAsync()))!.SocketErrorCode, Is.EqualTo(SocketError.ConnectionRefused));
        Array.ForEach(_lab.Meshes6, static mesh => mesh.Delete());
        Assert.That(_lab.Net.Exec("host1", "nft list tables ip6").Trim(), Is.EqualTo("table ip6 swarmnet_user"));
        Assert.That(_lab.Net.Exec("host2", "nft list tables ip6"), Is.Empty);
    }

    private void Serve()
    {
        _lab.Net.ServeTcp(_lab.Task, 80, "task", "::");
        _lab.Publish(MeshLab.Backend);
    }

    private Task<string> AskAsync(int port = 8080) => TestNet.AskTcp(_lab.Net["stranger"], "fd99::1", port);
}
