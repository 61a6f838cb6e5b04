using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The hosts' own segment is 10.0.0.0/24, like the ingress overlay, and they filter reverse paths strictly. Host 1 is 10.0.0.11, like task
/// 1 on it; host 2 is 10.0.0.22 and runs task 2 (10.0.0.12). Host 3 has its ingress address in another subnet, as has task 3 on it. Host 2
/// alone has a default route.
/// </summary>
[Category("Kernel")]
[TestFixture(ReturnPathMode.EgressHook, ReturnMemory.Sockets)]
[TestFixture(ReturnPathMode.RoutingRules, ReturnMemory.Sockets)]
[TestFixture(ReturnPathMode.EgressHook, ReturnMemory.ConnectionMarks)]
[TestFixture(ReturnPathMode.RoutingRules, ReturnMemory.ConnectionMarks)]
public sealed class IsolatedIngressTests(ReturnPathMode mode, ReturnMemory memory)
{
    private static readonly string[] _tasks = ["10.0.0.11", "10.0.0.12", "10.255.9.9"];
    private static readonly string[] _entries = ["10.0.0.101", "10.0.0.102", "10.255.3.4"];

    // Addresses of task 2 on its two overlays, of the entry hosts, of the overlay's bridge, and one that nobody has there.
    private static readonly string[] _clients = ["10.0.0.12", "10.0.1.12", "10.0.0.101", "10.0.0.102", "10.0.0.1", "10.0.0.2"];

    private TestNet _net = null!;
    private TestHost[] _hosts = null!;
    private string[] _routesBefore = [];

    [OneTimeSetUp]
    public void Build()
    {
        _net = new TestNet();
        try
        {
            _net.Switch(
                "underlay", "eth0", ("host1", "10.99.0.1/24"), ("host2", "10.99.0.2/24"), ("host3", "10.99.0.3/24"),
                    ("client", "10.99.0.50/24"));
            _net.Script("client", string.Join("; ", _clients.Select(static address => $"ip address add {address}/24 dev eth0")));
            foreach ((string host, int number) in new[] { ("host1", 11), ("host2", 22), ("host3", 33) })
            {
                _net.Script(host, $"ip address add 10.0.0.{number}/24 dev eth0; sysctl -qw net.ipv4.conf.all.rp_filter=1");
            }

            _net.Exec("host2", "ip route add default via 10.99.0.50");
            _routesBefore = [Routes("host1"), Routes("host2")];
            _hosts = [.. _entries.Select((entry, i) => _net.Own(new TestHost(_net, i + 1, mode, memory, isolated: true, entry)))];
            OverlayPeer[] peers =
                [.. _tasks.Concat(_entries).Select(static (a, i) => new OverlayPeer(Ip(a), Ip($"10.99.0.{(i % 3) + 1}")))];
            foreach (TestHost host in _hosts)
            {
                string name = $"task{host.Number}";
                host.Attach(_net.Add(name), 10 + host.Number, _tasks[host.Number - 1]);
                host.ReturnPaths[0].SetEntries([.. _entries.Select(Ip)]);
                host.ReturnPaths[0].SetNeighbours([.. _tasks.Select(static task => new IPNetwork(Ip(task), 32))]);
                host.Ingress.SetPeers(peers);
                _net[name].SetSysctl("net.ipv4.conf.all.rp_filter", "1");
                _net.ServeTcp(_net[name], 80, name);
                _net.ServeUdp(_net[name], 53, name);
            }

            _net.ServeTcp(_net["client"], 80, "real");
        }
        catch
        {
            _net.Dispose();
            throw;
        }
    }

    [OneTimeTearDown]
    public void Remove() => _net.Dispose();

    [Test]
    public async Task The_hosts_routing_is_what_it_was_and_leads_to_the_real_hosts()
    {
        Publish(3);
        Assert.That(Routes("host2"), Is.EqualTo(_routesBefore[1]));
        Assert.That(_net.Exec("host2", "ip rule").Split('\n', StringSplitOptions.RemoveEmptyEntries), Has.Length.EqualTo(3));
        Assert.That(Routes("host1").Replace(" table local", ""), Is.EqualTo(_routesBefore[0]), "ip names the table once there are rules");
        Assert.That(_net.Exec("host1", $"ip -4 address show {TestHost.IngressInterface}"), Is.Empty);
        foreach (string address in new[] { "10.0.0.12", "10.0.0.101" })
        {
            Assert.That(await TestNet.AskTcp(_net["host1"], address, 80), Is.EqualTo("real 10.0.0.11"));
        }
    }

    [Test]
    public async Task A_client_is_served_whatever_its_address([Values(1, 2, 3)] int task)
    {
        Publish(task);
        foreach (TestHost host in _hosts)
        {
            _net.Exec(host.Name, "ip route replace 10.0.1.12 dev eth0");
            foreach (string client in _clients)
            {
                Assert.That(await AskAsync("client", host.Ip, client), Is.EqualTo($"task{task} {client}"), $"through {host.Name}");
            }

            _net.Exec(host.Name, "ip route del 10.0.1.12");
        }
    }

    [TestCase("host1", "10.0.0.11", 1, ExpectedResult = "10.0.0.11")]
    [TestCase("host1", "10.0.0.11", 2, ExpectedResult = "10.0.0.11")]
    [TestCase("host1", "10.99.0.1", 3, ExpectedResult = "10.99.0.1")]
    [TestCase("host1", "10.0.0.22", 1, ExpectedResult = "10.0.0.11")]
    [TestCase("host1", "127.0.0.1", 1, ExpectedResult = "10.0.0.101")]
    [TestCase("host1", "127.0.0.1", 3, ExpectedResult = "10.0.0.101")]
    [TestCase("host2", "127.0.0.1", 3, ExpectedResult = "10.0.0.102")]
    [TestCase("host2", "10.0.0.22", 3, ExpectedResult = "10.0.0.22")]
    [TestCase("host3", "127.0.0.1", 2, ExpectedResult = "10.255.3.4")]
    [TestCase("task2", "10.0.0.22", 2, ExpectedResult = "10.0.0.102")]
    [TestCase("task2", "10.0.0.22", 1, ExpectedResult = "10.0.0.102")]
    [TestCase("task2", "10.0.0.33", 2, ExpectedResult = "10.0.0.22")]
    public async Task<string> Source_that_the_server_sees(string client, string address, int task)
    {
        Publish(task);
        string[] answer = (await AskAsync(client, address)).Split(' ');
        Assert.That(answer[0], Is.EqualTo($"task{task}"));
        return answer[1];
    }

    [Test]
    public async Task A_backend_that_asks_for_it_sees_the_entry_host()
    {
        Publish(1, translated: true);
        Assert.That(await AskAsync("client", "10.99.0.1"), Is.EqualTo("task1 10.0.0.101"));
        Assert.That(await AskAsync("client", "10.99.0.3"), Is.EqualTo("task1 10.255.3.4"));
    }

    [Test]
    public async Task A_client_on_loopback_keeps_its_backend()
    {
        PortBackend[] backends = [.. _tasks.Select(static task => new PortBackend(Ip(task), 80))];
        var affinity = new Balancing.ClientAffinity { Timeout = TimeSpan.FromMinutes(1) };
        _hosts[1].Mesh.SetPorts([new PublishedPort(ProtocolType.Tcp, 8080, backends) { IsOnIngress = true, Affinity = affinity }]);
        Assert.That(await TestNet.CountTcp(_net["host2"], "127.0.0.1", 8080, 6), Has.Count.EqualTo(1));
    }

    [Test]
    public async Task A_task_reaches_its_neighbours_on_the_overlay_and_real_hosts_at_other_addresses_of_its_subnet()
    {
        Assert.That(await TestNet.AskTcp(_net["task2"], "10.0.0.11", 80), Is.EqualTo("task1 10.0.0.12"));
        Assert.That(await TestNet.AskTcp(_net["task2"], "10.255.9.9", 80), Is.EqualTo("task3 10.0.0.12"));
        Assert.That(await TestNet.AskUdp(_net["task3"], "10.0.0.12", 53), Is.EqualTo("task2 10.255.9.9"));
        Assert.That(await TestNet.AskTcp(_net["task2"], "10.0.0.12", 80), Is.EqualTo("task2 10.0.0.12"));
        Assert.That(await TestNet.AskTcp(_net["task2"], "10.0.0.2", 80), Is.EqualTo("real 10.0.0.22"));
        Assert.That(await TestNet.AskTcp(_net["task2"], "10.0.0.102", 80), Is.EqualTo("real 10.0.0.22"));
    }

    [Test]
    public async Task A_backend_with_the_hosts_address_and_the_published_port_is_reached_unless_the_owner_filters()
    {
        RoutingMesh mesh = _hosts[0].Mesh;
        mesh.SetPorts([new PublishedPort(ProtocolType.Tcp, 80, [new PortBackend(Ip("10.0.0.11"), 80)]) { IsOnIngress = true }]);
        Assert.That(await TestNet.AskTcp(_net["client"], "10.0.0.11", 80, "10.0.0.2"), Is.EqualTo("task1 10.0.0.2"));
        Assert.That(await TestNet.AskTcp(_net["host1"], "10.0.0.11", 80), Is.EqualTo("task1 10.0.0.11"));
        Assert.That(mesh.Repair(inspectOnly: true), Is.Empty);
        _net.Exec("host1", $"nft add rule ip {RoutingMesh.UserTableName} {RoutingMesh.UserChainName} drop");
        try
        {
            Assert.That(mesh.Repair(), Is.Empty);
            using Socket socket = TestNet.OpenSocket(_net["client"], SocketType.Stream);
            using var timeout = new CancellationTokenSource(300);
            await Assert.CatchAsync<OperationCanceledException>(async () => await socket.ConnectAsync(Ip("10.0.0.11"), 80, timeout.Token));
        }
        finally
        {
            _net.Exec("host1", $"nft flush chain ip {RoutingMesh.UserTableName} {RoutingMesh.UserChainName}");
        }
    }

    [Test]
    public async Task The_owners_translation_to_a_real_host_with_a_backends_address_is_left_alone()
    {
        Publish(2);
        _net.Exec("host1",
            "nft \"table ip owner { chain c { type nat hook output priority -100; tcp dport 81 dnat to 10.0.0.12:80; }; }\"");
        Assert.That(await TestNet.AskTcp(_net["host1"], "10.0.0.11", 81), Is.EqualTo("real 10.0.0.11"));
        _net.Exec("host1", "nft delete table ip owner");
    }

    [Test]
    public async Task A_port_without_a_listener_or_an_active_backend_is_refused()
    {
        var backend = new PortBackend(Ip("10.0.0.12"), 54);
        _hosts[0].Mesh.SetPorts(
        [
            new PublishedPort(ProtocolType.Udp, 5300, [backend]) { IsOnIngress = true },
            new PublishedPort(ProtocolType.Tcp, 8080, [backend with { Weight = 0 }]) { IsOnIngress = true },
        ]);
        foreach ((string client, string address) in new[] { ("client", "10.0.0.11"), ("host1", "10.0.0.11"), ("host1", "127.0.0.1") })
        {
            using Socket socket = TestNet.OpenSocket(_net[client], SocketType.Dgram);
            await socket.ConnectAsync(Ip(address), 5300);
            SocketException? udp = await Assert.ThrowsAsync<SocketException>(() => TestNet.AskUdp(socket));
            SocketException? tcp = await Assert.ThrowsAsync<SocketException>(() => TestNet.AskTcp(_net[client], address, 8080));
            Assert.That(new[] { udp!.SocketErrorCode, tcp!.SocketErrorCode }, Is.All.EqualTo(SocketError.ConnectionRefused), client);
        }
    }

    [Test]
    public async Task What_somebody_removed_is_put_back()
    {
        Publish(3);
        RoutingMesh mesh = _hosts[0].Mesh;
        Assert.That(mesh.Repair(), Is.Empty);
        Assert.That(_hosts.SelectMany(static host => host.ReturnPaths[0].Repair()), Is.Empty);
        _net.Script(
            "host1",
            $"nft delete table ip {RoutingMesh.IngressTableName}; ip rule del priority 900; "
            + $"ip neigh flush dev {TestHost.IngressInterface} nud all; "
            + $"ip route del 169.254.255.253 dev {TestHost.IngressInterface} table local");
        Assert.That(mesh.Repair(inspectOnly: true), Has.Count.EqualTo(4));
        Assert.That(mesh.Repair(), Has.Count.EqualTo(4));
        Assert.That(mesh.Repair(), Is.Empty);
        Assert.That(await AskAsync("host1", "127.0.0.1"), Is.EqualTo("task3 10.0.0.101"));
    }

    private static IPAddress Ip(string text) => IPAddress.Parse(text);

    private string Routes(string host) =>
        _net.Script(host,
            $"for a in {string.Join(' ', _clients.Concat(_tasks).Concat(_entries))} 10.0.0.255; do ip route get $a 2>&1 || true; done");

    /// <summary>The answer over TCP, which that over UDP must equal.</summary>
    private async Task<string> AskAsync(string client, string address, string? source = null)
    {
        string tcp = await TestNet.AskTcp(_net[client], address, 8080, source);
        using Socket socket = TestNet.OpenSocket(_net[client], SocketType.Dgram);
        socket.Bind(new IPEndPoint(source is null ? IPAddress.Any : Ip(source), 0));
        Assert.That(await TestNet.AskUdp(socket, address, 5300), Is.EqualTo(tcp));
        return tcp;
    }

    private void Publish(int task, bool translated = false)
    {
        Array.ForEach(_hosts, host => host.Mesh.SetPorts([Port(ProtocolType.Tcp, 8080, 80), Port(ProtocolType.Udp, 5300, 53)]));

        PublishedPort Port(ProtocolType protocol, ushort port, ushort target) =>
            new(protocol, port, [new PortBackend(Ip(_tasks[task - 1]), target) { TranslatesSource = translated }]) { IsOnIngress = true };
    }
}
