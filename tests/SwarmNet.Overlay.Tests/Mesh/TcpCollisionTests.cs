using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>As <see cref="CollisionTests"/>, for a task that tracks no connections.</summary>
[Category("Kernel")]
[TestFixture(false, false)]
[TestFixture(false, true)]
[TestFixture(true, false)]
public sealed class TcpCollisionTests(bool ipv6, bool fastPath)
{
    private const int SourcePort = 40_000;

    private MeshLab _lab = null!;
    private Socket _listener = null!;

    private string Table => $"{(ipv6 ? "ip6" : "ip")} {CollisionTable.TableName}";

    [TearDown]
    public async Task Remove()
    {
        _listener?.Dispose();
        await _lab.DisposeAsync();
    }

    [Test]
    public async Task Only_the_later_connection_gets_another_port_however_old_the_first_is([Values] bool isOld, [Values] bool isTcpOnly)
    {
        Build(isTcpOnly);
        Connection first = await ConnectAsync(1);
        if (isOld)
        {
            _lab.Net.Exec("task", $"nft flush map {Table} owners");
        }

        Connection second = await ConnectAsync(2);
        Connection third = await ConnectAsync(2, second.SeenPort);
        using ReturnPath adopted = Adopt(isTcpOnly);

        Assert.That(adopted.Repair(), Is.Empty);
        Assert.That(first.SeenPort, Is.EqualTo(SourcePort));
        await ExchangeAsync(first, second, third);
        Assert.That(_lab.Task.TryGetSysctl("net.netfilter.nf_conntrack_count"), Is.EqualTo("0"));
        Assert.That(_lab.Net.Exec("task", "nft list ruleset"), Does.Contain($" . {SourcePort} . 80"), "the tool can show it");
    }

    [Test]
    public async Task Connections_that_begin_together_or_meet_TIME_WAIT_repeat_no_SYN([Values("1", "2")] string synCookies)
    {
        Build();
        _lab.Task.SetSysctl("net.ipv4.tcp_syncookies", synCookies);
        for (int port = SourcePort; port < SourcePort + 100; port += 2)
        {
            Socket[] clients = await Task.WhenAll(Task.Run(() => DialAsync(1, port)), Task.Run(() => DialAsync(2, port)));
            foreach (Socket server in (Socket[])[await AcceptAsync(), await AcceptAsync()])
            {
                server.Send([7]);
            }

            Assert.That(clients.Select(client => client.Receive(new byte[1])), Is.All.EqualTo(1));
            Connection ended = await ConnectAsync(1, port + 1);
            Finish(ended.Server, ended.Client);
            Finish(ended.Client, ended.Server);
            Assert.That((await ConnectAsync(2, port + 1)).SeenPort, Is.Not.EqualTo(ended.SeenPort));
        }

        Assert.That(_lab.Net.Exec("stranger", "nstat -asz TcpExtTCPSynRetrans"), Does.Match(@"SynRetrans +0 "));
    }

    [Test]
    public async Task A_translation_lasts_as_long_as_its_connection([Values] bool isReset)
    {
        Build();
        await ConnectAsync(1);
        Connection second = await ConnectAsync(2);
        await ExpectExpiryAsync(@"[45]d");
        Finish(second.Server, second.Client);
        await ExpectExpiryAsync(@"(1m\d|2m\b)");
        second.Client.Send([7]);
        Assert.That(second.Server.Receive(new byte[1]), Is.EqualTo(1));
        if (isReset)
        {
            second.Client.Close(0);
        }
        else
        {
            Finish(second.Client, second.Server);
        }

        await ExpectExpiryAsync(@"(\d|10)s");
        await ExchangeAsync(await ConnectAsync(2));
        await ExpectExpiryAsync(@"[45]d");
    }

    [Test]
    public async Task A_translation_waits_only_for_a_client_that_has_missed_the_reset()
    {
        Build();
        await ConnectAsync(1);
        Connection second = await ConnectAsync(2);
        _lab.Net.Script("stranger", "nft 'table inet deaf { chain in { type filter hook input priority 0; tcp flags rst drop; }; }'");
        second.Server.Close(0);
        await ExpectExpiryAsync(@"(\d|10)s");

        // Its retransmissions come at growing intervals.
        second.Client.Send([7]);
        await ExpectExpiryAsync(@"(1m\d|2m\b)");
        _lab.Net.Exec("stranger", "nft delete table inet deaf");
        var failure = Assert.Throws<SocketException>(() => second.Client.Receive(new byte[1]));
        Assert.That(failure.SocketErrorCode, Is.EqualTo(SocketError.ConnectionReset));
    }

    [Test]
    public async Task A_translated_connection_learns_its_path_MTU_and_has_valid_checksums()
    {
        Build();
        _lab.Net.Exec("stranger", "ethtool -K eth0 tx off rx off");
        _lab.Net.Exec("task", "ethtool -K eth1 tx off rx off");
        await ConnectAsync(2);
        Connection second = await ConnectAsync(1);
        _lab.Net.Exec("host1", $"ip route add {MeshLab.AddressOf(50, ipv6)} dev eth0 mtu lock 1280");

        await ExchangeAsync(second);
        Assert.That(_lab.Net.Exec("task", $"ss -tin dport {second.SeenPort}"), Does.Contain("pmtu:1280"));
    }

    [Test]
    public async Task Translated_connections_survive_an_upgrade_and_going_back([Values] bool beganWithZones)
    {
        Build(usesZones: beganWithZones);
        Connection[] open = [await ConnectAsync(1), await ConnectAsync(2)];

        // With zones, the tables are those of the earlier release.
        foreach ((bool usesZones, int port) in new[] { (true, 41_000), (false, 42_000) })
        {
            using ReturnPath adopted = Adopt(usesZones: usesZones);
            Assert.That(adopted.Repair(), Is.Empty);
            await ExchangeAsync([.. open, await ConnectAsync(1, port), await ConnectAsync(2, port)]);
        }

        using var socket = NfTablesSocket.Open(_lab.Task);
        Assert.That(socket.FindTable(new(NfFamily.Ip, CollisionTable.TableName)) is null, Is.EqualTo(beganWithZones));
    }

    [Test]
    public async Task A_repair_keeps_translated_connections()
    {
        Build();
        Connection[] open = [await ConnectAsync(1), await ConnectAsync(2)];
        string[] damages =
        [
            $"flush chain {Table} claim", $"flush table {Table}", $"add rule {Table} request tcp dport {{ 1, 2 }} drop",
            $"add set {Table} other {{ type mark; }}", $"add counter {Table} other", $"add table {Table} {{ flags dormant; }}",
        ];
        foreach (string damage in damages)
        {
            _lab.Net.Script("task", $"nft '{damage}'");
            Assert.That(_lab.Path.Repair(), Is.Not.Empty, damage);
            Assert.That(_lab.Path.Repair(), Is.Empty, damage);
            Assert.That(TableUsage.Read(_lab.Task), Does.Contain(new TableUsage($"{Table} translated", 1, 262_144)), damage);
        }

        await ExchangeAsync([.. open, await ConnectAsync(1, 41_000), await ConnectAsync(2, 41_000)]);
    }

    private static void Finish(Socket sender, Socket receiver)
    {
        sender.Shutdown(SocketShutdown.Send);
        Assert.That(receiver.Receive(new byte[1]), Is.Zero);
    }

    private static async Task ExchangeAsync(params Connection[] connections)
    {
        foreach ((Socket client, Socket server, _) in connections)
        {
            await MeshLab.CarryAsync(client, server, 200_000);
            await MeshLab.CarryAsync(server, client, 200_000);
        }
    }

    private void Build(bool isTcpOnly = false, bool usesZones = false)
    {
        _lab = new MeshLab(isTcpOnly: isTcpOnly, usesZones: usesZones);
        Assume.That(CollisionTable.AreSupported, "they need Linux 6.11");
        _lab.Publish(MeshLab.Backend);
        _listener = _lab.Listen(ipv6);
        if (fastPath)
        {
            Array.ForEach(_lab.Hosts, static host => host.UseFastPath(TimeSpan.FromMilliseconds(100)));
        }
    }

    private async Task ExpectExpiryAsync(string pattern)
    {
        foreach (string map in (string[])["translated", "original"])
        {
            await TestNet.Until(
                () => Regex.IsMatch(_lab.Net.Exec("task", $"nft list map {Table} {map}"), $"expires {pattern}"),
                TestNet.Patience, $"{map} expires in {pattern}");
        }
    }

    private ReturnPath Adopt(bool isTcpOnly = false, bool usesZones = false) => ReturnPath.Open(new ReturnPathOptions
    {
        Namespace = _lab.Task,
        InterfaceName = "eth1",
        Address = MeshLab.Backend.Ip,
        Subnet = IPv4Prefix.Parse("10.0.0.0/24"),
        Ports = [new ServedPort(ProtocolType.Tcp, 8080, 80), new ServedPort(ProtocolType.Udp, 5300, 53)],
        IsTcpOnly = isTcpOnly,
        UsesZones = usesZones,
    });

    private async Task<Socket> DialAsync(int host, int port)
    {
        using var timeout = new CancellationTokenSource(TestNet.Patience);
        Socket client;
        lock (_lab)
        {
            client = _lab.Open("stranger", SocketType.Stream, ipv6);
        }

        client.ReceiveTimeout = (int)TestNet.Patience.TotalMilliseconds;
        client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        client.Bind(new IPEndPoint(IPAddress.Parse(MeshLab.AddressOf(50, ipv6)), port));
        await client.ConnectAsync(IPAddress.Parse(MeshLab.AddressOf(host, ipv6)), 8080, timeout.Token);
        return client;
    }

    private async Task<Socket> AcceptAsync()
    {
        Socket server = _lab.Net.Own(await _listener.AcceptAsync().WaitAsync(TestNet.Patience));
        server.ReceiveTimeout = (int)TestNet.Patience.TotalMilliseconds;
        return server;
    }

    private async Task<Connection> ConnectAsync(int host, int port = SourcePort)
    {
        (Socket client, Socket server) = (await DialAsync(host, port), await AcceptAsync());
        var seen = (IPEndPoint)server.RemoteEndPoint!;
        Assert.That(seen.Address, Is.EqualTo(((IPEndPoint)client.LocalEndPoint!).Address));
        return new(client, server, seen.Port);
    }

    private sealed record Connection(Socket Client, Socket Server, int SeenPort);
}
