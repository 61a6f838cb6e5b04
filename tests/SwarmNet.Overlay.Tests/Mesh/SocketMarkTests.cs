using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Answers find the host that was asked by the marks of sockets; over IPv4 and over IPv6.</summary>
[Category("Kernel")]
[TestFixture(false)]
[TestFixture(true)]
public sealed class SocketMarkTests(bool ipv6)
{
    private const int Mptcp = 262;
    private MeshLab _lab = null!;

    private string Stranger => MeshLab.AddressOf(50, ipv6);

    [SetUp]
    public void Build()
    {
        _lab = new MeshLab();
        _lab.Publish(MeshLab.Backend);
    }

    [TearDown]
    public async Task Remove() => await _lab.DisposeAsync();

    [Test]
    public async Task Clients_are_seen_by_either_host()
    {
        _lab.Net.ServeTcp(_lab.Task, 80, "task", MeshLab.Any(ipv6));
        _lab.Net.ServeUdp(_lab.Task, 53, "task", MeshLab.Any(ipv6));
        foreach ((string client, int number, int host) in new[] { ("stranger", 50, 1), ("stranger", 50, 2), ("host1", 1, 1), ("host1", 1, 2), ("host2", 2, 1) })
        {
            string seen = $"task {MeshLab.AddressOf(number, ipv6)}";
            Assert.That(await TestNet.AskTcp(_lab.Net[client], MeshLab.AddressOf(host, ipv6), 8080), Is.EqualTo(seen));
            Assert.That(await TestNet.AskUdp(_lab.Net[client], MeshLab.AddressOf(host, ipv6), 5300), Is.EqualTo(seen));
        }

        Assert.That(_lab.Net.Exec("task", "nft list ruleset"), Does.Contain($"{Stranger} . "), "the tool can show it");
        Assert.That(_lab.Path.Repair(), Is.Empty);
    }

    [Test]
    public async Task The_kernels_own_refusals_find_the_client()
    {
        SocketException tcp = (await Assert.ThrowsAsync<SocketException>(() => TestNet.AskTcp(_lab.Net["stranger"], MeshLab.AddressOf(1, ipv6), 8080)))!;
        Assert.That(tcp.SocketErrorCode, Is.EqualTo(SocketError.ConnectionRefused));

        Socket udp = _lab.Open("stranger", SocketType.Dgram, ipv6);
        udp.Connect(IPAddress.Parse(MeshLab.AddressOf(1, ipv6)), 5300);
        udp.Send([1]);
        udp.ReceiveTimeout = 10_000;
        Assert.That(Assert.Throws<SocketException>(() => udp.Receive(new byte[1]))!.SocketErrorCode, Is.EqualTo(SocketError.ConnectionRefused));
    }

    /// <summary>Under a flood of SYNs the server keeps nothing before the handshake's end; Go's listeners are of multipath TCP.</summary>
    [TestCase("2", 0, 0)]
    [TestCase("1", Mptcp, 0)]
    [TestCase("1", Mptcp, Mptcp)]
    public async Task Every_kind_of_socket_gets_the_mark(string cookies, int listenerProtocol, int clientProtocol)
    {
        _lab.Task.SetSysctl("net.ipv4.tcp_syncookies", cookies);
        _lab.Task.SetSysctl("net.mptcp.enabled", "1"); // not every kernel's default
        _lab.Net["stranger"].SetSysctl("net.mptcp.enabled", "1");
        (Socket client, Socket server) = await _lab.ConnectAsync(_lab.Listen(ipv6, listenerProtocol), ipv6, clientProtocol);
        server.SetRawSocketOption(6, 1, [1, 0, 0, 0]); // TCP_NODELAY: multipath TCP copies options to its subflows
        await MeshLab.CarryAsync(server, client, 100_000);
        await MeshLab.CarryAsync(client, server, 100_000);
    }

    [Test]
    public async Task A_connection_needs_nothing_that_could_expire_or_be_lost()
    {
        (Socket client, Socket server) = await _lab.ConnectAsync(_lab.Listen(ipv6), ipv6);
        _lab.Net.Exec("task", "nft flush ruleset");
        _lab.Task.SetSysctl("net.ipv4.tcp_fwmark_accept", "0");
        Assert.That(_lab.Path.Repair(), Has.Count.EqualTo(CollisionTable.AreSupported ? 6 : 4));
        await MeshLab.CarryAsync(server, client);

        // As a restarted daemon does.
        _lab.Hosts[1].Ingress.AttachEndpoint(_lab.Task, "eth1", MeshLab.Backend.Ip);
        Assert.That(_lab.Path.Repair(inspectOnly: true), Is.Empty);
        using ReturnPath adopted = ReturnPath.Open(new ReturnPathOptions
        {
            Namespace = _lab.Task,
            InterfaceName = "eth1",
            Address = MeshLab.Backend.Ip,
            Subnet = IPv4Prefix.Parse("10.0.0.0/24"),
            Memory = ReturnMemory.ConnectionMarks,
        });
        Assert.That(adopted.Memory, Is.EqualTo(ReturnMemory.Sockets));
        await MeshLab.CarryAsync(server, client);
    }

    [Test]
    public async Task The_server_learns_of_a_narrow_way_behind_the_entry_host()
    {
        // After the handshake, whose segment size would else be clamped.
        (Socket client, Socket server) = await _lab.ConnectAsync(_lab.Listen(ipv6), ipv6);
        _lab.Net.Exec("host1", $"ip route add {Stranger} dev eth0 mtu lock 1280");
        await MeshLab.CarryAsync(server, client, 100_000);
        Assert.That(_lab.Net.Exec("task", "ss -tin"), Does.Contain("pmtu:1280"));
    }

    [Test]
    public async Task An_unbound_server_answers_in_fragments_and_follows_a_client_from_host_to_host()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var any = new IPEndPoint(IPAddress.Parse(MeshLab.Any(ipv6)), 53);
        Socket server = _lab.Open("task", SocketType.Dgram, ipv6);
        server.Bind(any);
        Socket client = _lab.Open("stranger", SocketType.Dgram, ipv6);
        _lab.Net.Exec("stranger", "ip link set eth0 mtu 1400");
        byte[] buffer = new byte[5000];
        foreach (int host in new[] { 1, 2, 1 })
        {
            var asked = new IPEndPoint(IPAddress.Parse(MeshLab.AddressOf(host, ipv6)), 5300);
            await client.SendToAsync(new byte[4000], asked);
            SocketReceiveFromResult question = await server.ReceiveFromAsync(buffer, any, timeout.Token);
            await server.SendToAsync(new byte[host == 1 ? 1000 : 1], question.RemoteEndPoint);
            SocketReceiveFromResult answer = await client.ReceiveFromAsync(buffer, any, timeout.Token);
            Assert.That((question.ReceivedBytes, answer.RemoteEndPoint), Is.EqualTo((4000, (EndPoint)asked)));
        }

        _lab.Net.Exec("stranger", "ip link set eth0 mtu 1500");
        await server.SendToAsync(new byte[4000], new IPEndPoint(IPAddress.Parse(Stranger), ((IPEndPoint)client.LocalEndPoint!).Port));
        Assert.That(await client.ReceiveAsync(buffer, timeout.Token), Is.EqualTo(4000));
    }

    [Test]
    public async Task New_clients_are_answered_when_a_flood_has_filled_the_map()
    {
        var table = new NfTable(ipv6 ? NfFamily.Ip6 : NfFamily.Ip, ReturnPath.TableName);
        using NfTablesSocket socket = NfTablesSocket.Open(_lab.Task);
        Fill();
        _lab.Net.ServeUdp(_lab.Task, 53, "task", MeshLab.Any(ipv6));
        Assert.That(await TestNet.AskUdp(_lab.Net["stranger"], MeshLab.AddressOf(1, ipv6), 5300), Is.EqualTo($"task {Stranger}"));
        Assert.That(socket.GetElements(table, "udp_crowd"), Has.Count.EqualTo(1));

        void Fill()
        {
            byte[] key = new byte[ipv6 ? 24 : 12];
            for (int first = 0; first < SocketMarkRules.MaxUdpClients; first += 1024)
            {
                NfElements clients = new NfTablesBatch().AddElements(table, SocketMarkRules.UdpClients);
                for (int i = first; i < first + 1024; i++)
                {
                    BitConverter.TryWriteBytes(key, i);
                    clients.Pair(key, [10, 0, 0, 101]);
                }

                socket.Execute(clients.End());
            }
        }
    }
}
