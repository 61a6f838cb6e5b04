using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>Long TCP connections to published ports skip the entry host's netfilter.</summary>
[Category("Kernel")]
public sealed class FastMeshTests
{
    private static readonly TimeSpan _lease = TimeSpan.FromMilliseconds(100);
    private static readonly NfTable _spy = new(NfFamily.Ip, "spy");

    [Test]
    public async Task A_long_connection_skips_the_rules_and_outlives_the_fast_path(
        [Values(1, 2)] int entry, [Values("tx on", "tx off")] string offloads, [Values] bool isOldKernel)
    {
        await using var lab = new MeshLab();
        lab.Net.Script("underlay", $"for port in host1 host2 stranger; do ethtool -K p-$port {offloads}; done");
        Array.ForEach(lab.Hosts, host => lab.Net.Exec(host.Name, $"ethtool -K eth0 {offloads}"));
        var connection = await ConnectAsync(lab, entry, isOldKernel);
        Assert.That($"{connection.Server.RemoteEndPoint}", Is.EqualTo($"{connection.Client.LocalEndPoint}"));
        await FastPathLab.ExchangeAsync(connection);
        Assert.That(Repairs.ChecksumErrors.Count(lab.Task.TryReadProcNet("snmp"), null), Is.Zero);
        Assert.That(Repairs.ChecksumErrors.Count(lab.Net["stranger"].TryReadProcNet("snmp"), null), Is.Zero);

        lab.Hosts[entry - 1].Mesh.UseFastPath(null);
        await FastPathLab.ExchangeAsync(connection);
        using NfTablesSocket host = NfTablesSocket.Open(lab.Hosts[entry - 1].Namespace);
        ConntrackFlow tracked = host.Conntrack.GetFlows().Single(static flow => flow.Original.DestinationPort == 8080);
        Assert.That(tracked.TimeoutSeconds > 300 || (tracked.Status & ConntrackStatus.Offloaded) != 0, $"{tracked}");
    }

    [TestCase("ct direction original")]
    [TestCase("ct direction reply")]
    public async Task A_firewall_rule_stops_a_connection_that_never_pauses(string match)
    {
        await using var lab = new MeshLab();
        (Socket client, Socket server) = await ConnectAsync(lab, entry: 2, hasFlowTable: false);
        (Socket from, Socket to) = match.EndsWith("reply", StringComparison.Ordinal) ? (server, client) : (client, server);
        lab.Net.Exec("host2", $"nft add rule ip spy c {match} drop");
        for (long end = Environment.TickCount64 + (2 * (long)_lease.TotalMilliseconds); Environment.TickCount64 < end; await Task.Delay(1))
        {
            from.Send(new byte[1]);
        }

        FastPathLab.Drain(to);
        from.Send(new byte[1]);
        Assert.That(to.Poll(_lease, SelectMode.SelectRead), Is.False);
    }

    [Test]
    public async Task The_owners_rules_see_every_packet_after_a_repair()
    {
        await using var lab = new MeshLab();
        var connection = await ConnectAsync(lab, entry: 2);
        lab.Net.Exec("host2", "nft add rule ip swarmnet_user published counter");
        Assert.That(lab.Hosts[1].Mesh.Repair(), Is.Empty);
        Assert.That(await CountSlowAsync(lab, 2, connection), Is.GreaterThanOrEqualTo(200));
    }

    [Test]
    public async Task A_backend_that_is_removed_loses_its_connections()
    {
        await using var lab = new MeshLab();
        (Socket client, _) = await ConnectAsync(lab, entry: 1);
        lab.Publish();
        await Task.Delay(2 * _lease);
        await MeshLab.AssertResetAsync(client);
    }

    [Test]
    public async Task An_idle_connection_gets_the_timeout_of_an_established_one([Values] bool isDownload, [Values] bool isTakenOver)
    {
        await using var lab = new MeshLab();
        (Socket client, Socket server) = await ConnectAsync(lab, entry: 2, hasFlowTable: false);
        await (isDownload ? MeshLab.CarryAsync(server, client, 20_000_000) : MeshLab.CarryAsync(client, server, 20_000_000));
        RoutingMesh mesh = lab.Hosts[1].Mesh;
        using NfTablesSocket host = NfTablesSocket.Open(lab.Hosts[1].Namespace);
        mesh.UseFastPath(isTakenOver ? null : lab.Hosts[1].FastPath);

        // As after a last segment that connection tracking took for unacknowledged, and perhaps a process that was killed.
        host.Conntrack.Execute(new ConntrackBatch().UpdateFlow(Flow(), new() { TimeoutSeconds = 300 }));
        mesh.UseFastPath(lab.Hosts[1].FastPath);
        Assert.That(
            () =>
            {
                mesh.Acceleration!.Sweep();
                return Flow().TimeoutSeconds;
            },
            Is.GreaterThan(300).After(20_000, 50));

        ConntrackFlow Flow() => host.Conntrack.GetFlows().Single(static flow => flow.Original.DestinationPort == 8080);
    }

    [Test]
    public async Task Clients_on_another_link_than_the_tunnels_take_it_too()
    {
        await using var lab = new MeshLab();
        lab.Net.Switch("public", "eth1", ("host1", "10.98.0.1/24"), ("stranger", "10.98.0.50/24"));
        await FastPathLab.ExchangeAsync(await ConnectAsync(lab, entry: 1, subnet: "10.98.0"));
    }

    [Test]
    public async Task A_closed_connection_leaves_nothing_behind_and_a_removed_program_is_repaired()
    {
        await using var lab = new MeshLab();
        (Socket client, Socket server) = await ConnectAsync(lab, entry: 2, isOldKernel: true);
        TestHost host = lab.Hosts[1];
        Assert.That(lab.Net.Exec("host2", "tc filter show dev eth0 ingress"), Does.Contain("pref 65521"));
        client.Shutdown(SocketShutdown.Send);
        Assert.That(await server.ReceiveAsync(new byte[1]), Is.Zero);
        Assert.That(host.FastPath!.Maps.Flows.Flows.ToList(), Is.Empty);
        host.Mesh.Acceleration!.Sweep();
        Assert.That(lab.Net.Exec("host2", "tc filter show dev eth0 ingress"), Does.Not.Contain("pref 65521"));

        lab.Net.Exec("host2", $"tc filter del dev {TestHost.IngressInterface} ingress");
        Assert.That(host.Mesh.Repair(), Has.Count.EqualTo(1));
        Assert.That(host.Mesh.Repair(), Is.Empty);
    }

    [Test]
    public void Only_TCP_ports_on_the_ingress_overlay_without_their_own_timeout_suit()
    {
        var plain = new PublishedPort(ProtocolType.Tcp, 80, []) { IsOnIngress = true };
        PublishedPort timed = plain with { Port = 82, LastPort = 82, Timeouts = new() { TcpEstablished = TimeSpan.FromMinutes(1) } };
        System.Collections.BitArray ports = MeshAcceleration.PortsOf(
            [timed, plain with { LastPort = 83 }, new(ProtocolType.Tcp, 90, []), new(ProtocolType.Udp, 91, []) { IsOnIngress = true }]);
        Assert.That(string.Join(' ', Enumerable.Range(0, ports.Count).Where(ports.Get)), Is.EqualTo("80 81 83"));
    }

    [Test, Category("Long")]
    public async Task A_reset_arrives_after_more_than_half_of_the_sequence_space()
    {
        await using var lab = new MeshLab();
        (Socket client, Socket server) = await ConnectAsync(lab, entry: 2);
        for (int i = 0; i < 300; i++)
        {
            await MeshLab.CarryAsync(server, client, 10_000_000);
        }

        server.Close(0);
        Assert.That(client.Poll(TestNet.Patience, SelectMode.SelectRead), Is.True);
    }

    /// <summary>A connection that has reached the fast path. The kernel's flow table has its own timeouts, and skips later rules.</summary>
    internal static async Task<(Socket Client, Socket Server)> ConnectAsync(
        MeshLab lab, int entry, bool isOldKernel = false, string subnet = "10.99.0", bool hasFlowTable = true)
    {
        lab.Publish(MeshLab.Backend);
        Array.ForEach(lab.Hosts, host => host.UseFastPath(_lease, isOldKernel ? FastPathLab.OldKernel : null));
        using NfTablesSocket host = NfTablesSocket.Open(lab.Hosts[entry - 1].Namespace);
        if (!hasFlowTable)
        {
            lab.Net.Script($"host{entry}", "nft 'add table ip swarmnet_flows; delete table ip swarmnet_flows'");
        }

        host.Execute(new NfTablesBatch().AddTable(_spy).AddBaseChain(_spy, "c", NfChainType.Filter, NfHook.Forward, 0)
            .AddRule(_spy, "c").Counter().End());
        Socket listener = lab.Listen(ipv6: false), client = lab.Open("stranger", SocketType.Stream, ipv6: false);
        await client.ConnectAsync(System.Net.IPAddress.Parse($"{subnet}.{entry}"), 8080).WaitAsync(TestNet.Patience);
        (Socket Client, Socket Server) connection = (client, lab.Net.Own(await listener.AcceptAsync()));
        client.NoDelay = connection.Server.NoDelay = true;
        for (int round = 0; await CountSlowAsync(lab, entry, connection) > 50 || !HasLeases(); round++)
        {
            Assert.That(round, Is.LessThan(2000), "the connection never skipped the forward hook");
        }

        return connection;

        // The kernel's flow table skips that hook too. A packet size is learned only with a lease.
        bool HasLeases() => lab.Hosts[entry - 1].FastPath!.Maps.Flows.Flows.ToList().Count(static flow => flow.Value.LargestPacket > 0) == 2;
    }

    /// <summary>How many packets of 100 requests and answers pass the forward hook.</summary>
    private static async Task<ulong> CountSlowAsync(MeshLab lab, int entry, (Socket Client, Socket Server) connection)
    {
        using NfTablesSocket host = NfTablesSocket.Open(lab.Hosts[entry - 1].Namespace);
        ulong before = Count();
        for (int i = 0; i < 100; i++)
        {
            await MeshLab.CarryAsync(connection.Client, connection.Server);
            await MeshLab.CarryAsync(connection.Server, connection.Client);
        }

        return Count() - before;

        ulong Count() => host.GetRules(_spy)[0].Expressions.OfType<NfExpression.Counter>().Single().Packets;
    }
}
