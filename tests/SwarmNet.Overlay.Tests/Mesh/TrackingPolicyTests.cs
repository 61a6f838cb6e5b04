using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>What published ports leave in the connection tracking table of their entry host, which is host 1.</summary>
[Category("Kernel")]
[TestFixture(false)]
[TestFixture(true)]
public sealed class TrackingPolicyTests(bool ipv6)
{
    private const byte TimeWait = 7;
    private const int SourcePort = 20_000;

    private MeshLab _lab = null!;
    private TrackingPolicy _policy = null!;
    private ConntrackSocket _flows = null!;
    private Socket _listener = null!;

    private string Host => MeshLab.AddressOf(1, ipv6);

    [SetUp]
    public void Build()
    {
        _lab = new MeshLab();
        _lab.Publish(MeshLab.Backend);
        _listener = _lab.Listen(ipv6);
        _flows = ConntrackSocket.Open(_lab.Net["host1"]);
        _policy = new TrackingPolicy(new() { Namespace = _lab.Net["host1"], IngressInterface = TestHost.IngressInterface });
        _policy.Repair();
        _policy.SetTunnelPort(4789);
    }

    [TearDown]
    public async Task Remove()
    {
        _listener?.Dispose();
        _flows?.Dispose();
        _policy?.Dispose();
        await _lab.DisposeAsync();
    }

    [Test]
    public async Task Only_tunnel_flows_and_ended_connections_of_a_busy_host_expire_early([Values] bool hasOwnTimeout)
    {
        FlowTimeouts? own = hasOwnTimeout ? new() { TcpEstablished = TimeSpan.FromSeconds(3000) } : null;
        _lab.SetPorts(new PublishedPort(ProtocolType.Tcp, 8080, [MeshLab.Backend]) { Timeouts = own });
        _lab.Net["host1"].SetSysctl("net.netfilter.nf_conntrack_tcp_timeout_established", "9000");
        Assert.That(_policy.Repair(), Is.Empty);
        await BecomeBusyAsync();
        Assert.That(_lab.Hosts[0].Mesh.Repair().Concat(_lab.Meshes6[0].Repair()).Concat(_policy.Repair()), Is.Empty);

        (Socket client, Socket server) = await ConnectAsync();
        Assert.That(FlowsTo(8080).Single().TimeoutSeconds, Is.EqualTo(hasOwnTimeout ? 3000 : 9000).Within(60));
        await EndAsync(client, server);
        Assert.That(FlowsTo(8080).Select(flow => flow.TimeoutSeconds), Is.All.AtMost(10));
        Assert.That(FlowsTo(4789).Select(flow => flow.TimeoutSeconds), Is.All.AtMost(1));

        await AskHostAsync();
        await TestNet.Until(() => FlowsTo(22) is [{ TcpState: TimeWait, TimeoutSeconds: > 60 }], TestNet.Patience, "the host's own stays");
        Assert.That(_lab.Net.Exec("host1", "nft list ruleset"), Does.Contain("ct timeout set"), "the tool can show it");
    }

    [Test]
    public async Task A_client_that_repeats_its_FIN_has_not_ended_the_connection()
    {
        await BecomeBusyAsync();

        // The first FIN is lost on its way to the server.
        _lab.Net.Exec("host1", "nft \"table inet loss { chain out { type filter hook forward priority 0; "
            + "tcp flags fin numgen inc mod 100 0 drop; }; }\"");
        (Socket client, Socket server) = await ConnectAsync();
        client.Shutdown(SocketShutdown.Send);
        Assert.That(await server.ReceiveAsync(new byte[1]).WaitAsync(TestNet.Patience), Is.Zero);
        server.Send([1]);
        Assert.That(client.Receive(new byte[1]), Is.EqualTo(1));
        Assert.That(FlowsTo(8080).Single().TimeoutSeconds, Is.GreaterThan(30));

        server.Shutdown(SocketShutdown.Send);
        await TestNet.Until(() => FlowsTo(8080) is [{ TcpState: TimeWait, TimeoutSeconds: <= 10 }], TestNet.Patience, "both have closed");
    }

    [Test]
    public async Task Connections_to_a_server_without_IPv6_expire_early_too()
    {
        _listener.Dispose();
        _listener = _lab.Listen(ipv6: false);
        _lab.Publish(MeshLab.Backend with { AcceptsIPv6 = false });
        _policy.SetProxiedPorts(_lab.Meshes6[0].ProxiedPorts);
        await BecomeBusyAsync();

        (Socket client, Socket server) = await ConnectAsync();
        Assert.That(FlowsTo(8080), Has.Count.EqualTo(ipv6 ? 2 : 1));
        await EndAsync(client, server);
        Assert.That(FlowsTo(8080).Select(flow => flow.TimeoutSeconds), Is.All.AtMost(10));
        Assert.That(_policy.Repair(), Is.Empty);
    }

    [Test]
    public void The_rules_notice_an_overload_without_a_process()
    {
        using var rules = Netlink.NfTables.NfTablesSocket.Open(_lab.Net["host1"]);
        rules.Execute(TrackingRules.Define(TestHost.IngressInterface, [], new(1, 3600) { Burst = 5, Over = true }));
        var modes = Enumerable.Range(0, 8).Select(_ =>
        {
            _lab.Open("stranger", SocketType.Stream, ipv6).Connect(IPAddress.Parse(Host), 8080);
            return TrackingPolicy.ReadTimeWait(_lab.Net["host1"]);
        });
        Assert.That(modes.Distinct().ToList(), Is.EqualTo((TimeWaitMode[])[TimeWaitMode.Host, TimeWaitMode.Shortened]));

        rules.Execute(TrackingRules.Define(TestHost.IngressInterface, tcpSeconds: null, default));
        Assert.That(TrackingPolicy.ReadTimeWait(_lab.Net["host1"]), Is.EqualTo(TimeWaitMode.Unsupported));
    }

    [Test]
    public async Task A_port_is_reused_while_only_the_server_remembers_it([Values(1, 3)] int address)
    {
        // Another address of the same host gives the client unrelated sequence numbers and timestamps.
        _lab.AddAddress("host1", "fd99::3");
        _lab.Net.Exec("host1", "ip address add 10.99.0.3/24 dev eth0");
        for (int round = 0; round < 8; round++)
        {
            (Socket client, Socket server) = await ConnectAsync(round % 2 == 0 ? 1 : address);
            await MeshLab.CarryAsync(client, server);
            await EndAsync(client, server);
            Assert.That(_lab.Net.Exec("task", "ss -Htan"), Does.Contain("TIME-WAIT"));
            _flows.DeleteFlows(FlowsTo(8080));
        }
    }

    [Test]
    public async Task A_FIN_that_is_repeated_after_the_entry_has_gone_ends_its_socket_and_leaves_nothing()
    {
        (Socket client, Socket server) = await ConnectAsync();
        server.Close();
        Assert.That(client.Receive(new byte[1]), Is.Zero);
        _lab.Net.Script("stranger", "nft 'table inet loss { chain c { type filter hook input priority 0; tcp flags == ack drop; }; }'");
        await EndAsync(client, server: null);

        _flows.DeleteFlows(FlowsTo(8080));
        await TestNet.Until(() => _lab.Net.Exec("stranger", "ss -Htan").Trim() == "", TestNet.Patience, "the client's socket ends");
        Assert.That(FlowsTo(8080), Is.Empty);
    }

    [Test]
    public async Task A_nearly_full_table_is_left_to_the_host_and_to_open_connections()
    {
        (Socket client, Socket server) = await _lab.ConnectAsync(_listener, ipv6);
        Fill(ConntrackStatus.SeenReply | ConntrackStatus.Assured);
        Assert.That(_policy.KeepReserve(capacity: 1000).Share, Is.AtLeast(TrackingPolicy.MaxShare));
        _lab.Net.Exec("host1", $"nft delete table inet {TrackingPolicy.TableName}");
        Assert.That(_policy.Repair(), Is.Not.Empty);

        Task waiting = ConnectAsync();
        await AskHostAsync();
        await MeshLab.CarryAsync(client, server);
        Assert.That((waiting.IsCompleted, FlowsTo(8080).Count), Is.EqualTo((false, 1)));

        Assert.That(_policy.KeepReserve(capacity: 2000).IsNearlyFull, Is.False);
        await waiting;
    }

    [Test]
    public async Task A_flood_that_the_kernel_can_evict_closes_no_port()
    {
        Fill(ConntrackStatus.SeenReply);
        Assert.That(_policy.KeepReserve(capacity: 1000).IsNearlyFull, Is.False);
        await ConnectAsync();
    }

    [Test]
    public async Task Flows_that_begin_or_are_open_during_a_reload_work_after_the_repair([Values] bool staysTracked)
    {
        // Over IPv6, the proxy would take a TCP connection.
        _listener.Dispose();
        _listener = _lab.Listen(ipv6: false);
        (Socket client, Socket server) = await _lab.ConnectAsync(_listener, ipv6: false);
        _lab.Net.ServeUdp(_lab.Task, 53, "task", MeshLab.Any(ipv6));
        string own = staysTracked ? "table inet own { chain c { type nat hook prerouting priority 0; ct state new; }; }" : "";
        Array.ForEach(["host1", "host2"], host => _lab.Net.Script(host, $"nft 'flush ruleset; {own}'"));

        (Socket inward, Socket outward) = (_lab.Open("stranger", SocketType.Dgram, ipv6), _lab.Open("task", SocketType.Dgram, false));
        inward.SendTo([1], new IPEndPoint(IPAddress.Parse(Host), 5300));
        outward.SendTo([1], IPEndPoint.Parse("10.99.0.50:123"));
        _lab.Net.ServeUdp(_lab.Net["stranger"], 123, "time");
        Task[] waiting = [_lab.ConnectAsync(_listener, ipv6: false), MeshLab.CarryAsync(client, server)];
        await TestNet.Until(() => !staysTracked || FlowsTo(8080).Count + FlowsTo(5300).Count == 3, TestNet.Patience, "all are tracked");
        for (int host = 0; host < 2; host++)
        {
            _lab.Hosts[host].Gateway.Repair();
            _lab.Hosts[host].Mesh.Repair();
            _lab.Meshes6[host].Repair();
        }

        await Task.WhenAll(waiting);
        Assert.That(await TestNet.AskUdp(inward, Host, 5300), Does.StartWith("task"));
        Assert.That(await TestNet.AskUdp(outward, "10.99.0.50", 123), Is.EqualTo("time 10.99.0.2"));
    }

    private IReadOnlyList<ConntrackFlow> FlowsTo(ushort port) => _flows.GetFlows(new ConntrackFilter { OriginalDestinationPort = port });

    /// <summary>Six connections at once are too many for a table of 100, unless they take more than ten seconds.</summary>
    private async Task BecomeBusyAsync()
    {
        _policy.KeepReserve();
        for (int i = 0; i < 6; i++)
        {
            (Socket client, Socket server) = await ConnectAsync();
            await EndAsync(client, server);
        }

        _policy.KeepReserve();
        Assert.That(FlowsTo(8080).Select(flow => flow.TimeoutSeconds), Is.Not.Empty.And.All.AtLeast(60));
        Assert.That(TrackingPolicy.ReadTimeWait(_lab.Net["host1"]), Is.EqualTo(TimeWaitMode.Host));
        _flows.DeleteFlows(_flows.GetFlows());
        _policy.KeepReserve(capacity: 100);
        Assert.That(TrackingPolicy.ReadTimeWait(_lab.Net["host1"]), Is.EqualTo(TimeWaitMode.Shortened));
    }

    private void Fill(uint status)
    {
        var batch = new ConntrackBatch();
        for (ushort port = 1; port <= 950; port++)
        {
            batch.AddFlow(new(new(17, IPAddress.Parse("192.0.2.1"), IPAddress.Parse("192.0.2.2"), port, 9), 600) { Status = status });
        }

        _flows.Execute(batch);
    }

    private async Task AskHostAsync()
    {
        _lab.Net.ServeTcp(_lab.Net["host1"], 22, "host", MeshLab.Any(ipv6));
        Assert.That(await TestNet.AskTcp(_lab.Net["stranger"], Host, 22), Does.StartWith("host"));
    }

    private async Task<(Socket Client, Socket Server)> ConnectAsync(int address = 1)
    {
        using var timeout = new CancellationTokenSource(2 * TestNet.Patience);
        Socket client = _lab.Open("stranger", SocketType.Stream, ipv6);
        client.ReceiveTimeout = (int)TestNet.Patience.TotalMilliseconds;
        client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        client.Bind(new IPEndPoint(IPAddress.Parse(MeshLab.Any(ipv6)), SourcePort));
        await client.ConnectAsync(IPAddress.Parse(MeshLab.AddressOf(address, ipv6)), 8080, timeout.Token);
        return (client, _lab.Net.Own(await _listener.AcceptAsync(timeout.Token)));
    }

    /// <summary>The server closes first, unless it has already.</summary>
    private async Task EndAsync(Socket client, Socket? server)
    {
        server?.Close();
        Assert.That(client.Receive(new byte[1]), Is.Zero);
        client.Close();
        await TestNet.Until(() => FlowsTo(8080).All(flow => flow.TcpState == TimeWait), TestNet.Patience, "the connection ends");
    }
}
