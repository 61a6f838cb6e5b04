using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>One client uses the same source port to two entry hosts, as a load balancer does, and both lead to one task.</summary>
[Category("Kernel")]
[TestFixture(false, ReturnMemory.Sockets, false)]
[TestFixture(false, ReturnMemory.Sockets, true)]
[TestFixture(true, ReturnMemory.Sockets, false)]
[TestFixture(false, ReturnMemory.ConnectionMarks, false)]
[TestFixture(false, ReturnMemory.ConnectionMarks, true)]
public sealed class CollisionTests(bool ipv6, ReturnMemory memory, bool fastPath)
{
    private const int SourcePort = 40_000;

    private MeshLab _lab = null!;

    private IPEndPoint Client => new(IPAddress.Parse(MeshLab.AddressOf(50, ipv6)), SourcePort);

    [SetUp]
    public void Build()
    {
        _lab = new MeshLab(memory, usesZones: true);
        _lab.Publish(MeshLab.Backend);
        if (fastPath)
        {
            Array.ForEach(_lab.Hosts, static host => host.UseFastPath(TimeSpan.FromMilliseconds(100)));
        }
    }

    [TearDown]
    public async Task Remove() => await _lab.DisposeAsync();

    [Test]
    public async Task Both_connections_work_and_only_the_second_gets_another_port()
    {
        Socket listener = _lab.Listen(ipv6);
        (Socket Client, Socket Server)[] pairs = [await ConnectAsync(listener, 1), await ConnectAsync(listener, 2)];
        Assert.That(pairs[0].Server.RemoteEndPoint, Is.EqualTo(Client));
        Assert.That(((IPEndPoint)pairs[1].Server.RemoteEndPoint!).Address, Is.EqualTo(Client.Address));

        _lab.Net.Exec("task", $"nft delete table {(ipv6 ? "ip6" : "ip")} {ReturnPath.TableName}");
        Assert.That(_lab.Path.Repair(), Has.Count.EqualTo(1));
        using ReturnPath adopted = Adopt();
        Assert.That(adopted.Repair(), Is.Empty);
        foreach ((Socket client, Socket server) in pairs)
        {
            await MeshLab.CarryAsync(client, server, 200_000);
            await MeshLab.CarryAsync(server, client, 200_000);
        }
    }

    [Test]
    public async Task Each_datagram_is_answered_by_the_host_that_was_asked()
    {
        using var timeout = new CancellationTokenSource(TestNet.Patience);
        var any = new IPEndPoint(IPAddress.Parse(MeshLab.Any(ipv6)), 53);
        Socket server = _lab.Open("task", SocketType.Dgram, ipv6), client = _lab.Open("stranger", SocketType.Dgram, ipv6);
        server.Bind(any);
        byte[] buffer = new byte[1];
        List<(int Host, EndPoint From)> requests = [];
        foreach (int host in (int[])[1, 2, 1, 2])
        {
            await client.SendToAsync(buffer, Entry(host, 5300));
            requests.Add((host, (await server.ReceiveFromAsync(buffer, any, timeout.Token)).RemoteEndPoint));
        }

        foreach ((int host, EndPoint from) in requests)
        {
            await server.SendToAsync(buffer, from);
            Assert.That(((IPEndPoint)from).Address, Is.EqualTo(Client.Address));
            Assert.That((await client.ReceiveFromAsync(buffer, any, timeout.Token)).RemoteEndPoint, Is.EqualTo(Entry(host, 5300)));
        }
    }

    [Test]
    public async Task A_task_of_an_earlier_release_keeps_its_tracked_connections()
    {
        using (var socket = NfTablesSocket.Open(_lab.Task))
        {
            // That release's tables have no zones, and name their version in a chain.
            foreach (NfTable table in new[] { NfFamily.Ip, NfFamily.Ip6 }.Select(family => new NfTable(family, ReturnPath.TableName)))
            {
                if (socket.GetChains(table).FirstOrDefault(chain => chain.Name.StartsWith("v3_", StringComparison.Ordinal)) is { } version)
                {
                    socket.Execute(new NfTablesBatch().FlushChain(table, "entry_zone")
                        .DeleteChain(table, version.Name).AddChain(table, $"v2{version.Name[2..]}"));
                }
            }
        }

        (Socket client, Socket server) = await ConnectAsync(_lab.Listen(ipv6), 1);
        using ReturnPath adopted = Adopt();
        adopted.Repair();
        await MeshLab.CarryAsync(client, server);
        await MeshLab.CarryAsync(server, client);
    }

    private IPEndPoint Entry(int host, int port) => new(IPAddress.Parse(MeshLab.AddressOf(host, ipv6)), port);

    private ReturnPath Adopt() => ReturnPath.Open(new ReturnPathOptions
    {
        Namespace = _lab.Task,
        InterfaceName = "eth1",
        Address = MeshLab.Backend.Ip,
        Subnet = IPv4Prefix.Parse("10.0.0.0/24"),
        Ports = [new ServedPort(ProtocolType.Tcp, 8080, 80), new ServedPort(ProtocolType.Udp, 5300, 53)],
    });

    private async Task<(Socket Client, Socket Server)> ConnectAsync(Socket listener, int host)
    {
        using var timeout = new CancellationTokenSource(TestNet.Patience);
        Socket client = _lab.Open("stranger", SocketType.Stream, ipv6);
        client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        client.Bind(Client);
        await client.ConnectAsync(Entry(host, 8080), timeout.Token);
        return (client, _lab.Net.Own(await listener.AcceptAsync(timeout.Token)));
    }
}
