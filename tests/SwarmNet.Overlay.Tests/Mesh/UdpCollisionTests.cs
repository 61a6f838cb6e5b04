using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>One UDP socket asks two entry hosts, which lead to a task that tracks no connections.</summary>
[Category("Kernel")]
[TestFixture(false)]
[TestFixture(true)]
public sealed class UdpCollisionTests(bool ipv6)
{
    private readonly byte[] _buffer = new byte[5000];
    private MeshLab _lab = null!;
    private Socket _server = null!;

    private IPEndPoint Any => new(IPAddress.Parse(MeshLab.Any(ipv6)), 53);

    [SetUp]
    public void Build()
    {
        _lab = new MeshLab();
        Assume.That(CollisionTable.AreSupported, "they need Linux 6.11");
        _lab.Publish(MeshLab.Backend);
        _server = Open("task", 53);
    }

    [TearDown]
    public async Task Remove()
    {
        _server?.Dispose();
        await _lab.DisposeAsync();
    }

    [Test]
    public void Each_datagram_is_answered_by_the_host_that_was_asked([Values("on", "off")] string offloads, [Values(1, 4000)] int length)
    {
        _lab.Net.Exec("stranger", $"ethtool -K eth0 tx {offloads} rx {offloads}");
        _lab.Net.Exec("stranger", $"ip route add {Entry(0).Address}/{(ipv6 ? 126 : 30)} dev eth0 mtu 1400");
        _lab.Net.Exec("task", $"ethtool -K eth1 tx {offloads} rx {offloads}");
        Socket client = Open("stranger", 40_000);
        (IPEndPoint first, IPEndPoint second) = (Ask(client, 1, length), Ask(client, 2, length));
        Socket other = Open("stranger", second.Port);
        IPEndPoint third = Ask(other, 2, length);

        _lab.Net.Exec("task", $"nft flush table {(ipv6 ? "ip6" : "ip")} {CollisionTable.TableName}");
        _lab.Net.Exec("task", $"nft flush table {(ipv6 ? "ip6" : "ip")} {ReturnPath.TableName}");
        Assert.That(_lab.Path.Repair(), Is.Not.Empty);
        Assert.That(_lab.Path.Repair(), Is.Empty);

        Assert.That(first, Is.EqualTo(new IPEndPoint(second.Address, 40_000)));
        Assert.That(Answer(first, client, length), Is.EqualTo(Entry(1)));
        Assert.That(Answer(second, client, length), Is.EqualTo(Entry(2)));
        Assert.That(Answer(third, other, length), Is.EqualTo(Entry(2)));
        Assert.That((Ask(client, 1, length), Ask(client, 2, length)), Is.EqualTo((first, second)));
        Assert.That(_lab.Task.TryGetSysctl("net.netfilter.nf_conntrack_count"), Is.EqualTo("0"));
        Assert.That(_lab.Net.Exec("task", "nft list ruleset"), Does.Contain(" . 40000 . 53"), "the tool can show it");
    }

    [Test]
    public void A_translated_flow_needs_no_checksum_and_hears_of_closed_ports([Values] bool closesServer)
    {
        const int SolSocket = 1, NoChecksum = 11;
        _lab.Net.Exec("task", "ethtool -K eth1 tx off rx off");
        Socket client = Open("stranger", 40_000);
        client.SetRawSocketOption(SolSocket, NoChecksum, BitConverter.GetBytes(1));
        Ask(client, 2);
        IPEndPoint seen = Ask(client, 1);

        _server.Dispose();
        Socket sender = client;
        if (!closesServer)
        {
            client.Dispose();
            sender = Open("task", 53, ipv6 ? MeshAddress.Of(MeshLab.Backend.Ip) : MeshLab.Backend.Ip);
        }

        sender.Connect(closesServer ? Entry(1) : seen);
        sender.Send([1]);
        Assert.That(Assert.Throws<SocketException>(() => sender.Receive(_buffer))!.SocketErrorCode,
            Is.EqualTo(SocketError.ConnectionRefused));
    }

    [Test]
    public void Clients_are_counted_with_and_without_the_kernels_help()
    {
        for (int port = 40_000; port < 40_500; port++)
        {
            using Socket client = Open("stranger", port);
            Ask(client, 1);
        }

        using var socket = NfTablesSocket.Open(_lab.Task);
        NfSetEntry set = socket.FindSet(new(ipv6 ? NfFamily.Ip6 : NfFamily.Ip, CollisionTable.TableName), "udp_owners")!;
        Assert.That(socket.CountElements(set), Is.EqualTo(500));

        // A listing repeats or misses elements while the kernel enlarges the set.
        Assert.That(() => socket.CountElements(new(set.Table, set.Set, set.Handle)), Is.EqualTo(500).After(10_000, 10));
    }

    private IPEndPoint Entry(int host) => new(IPAddress.Parse(MeshLab.AddressOf(host, ipv6)), 5300);

    private Socket Open(string ns, int port, IPAddress? address = null)
    {
        Socket socket = _lab.Open(ns, SocketType.Dgram, ipv6);
        socket.ReceiveTimeout = (int)TestNet.Patience.TotalMilliseconds;
        socket.Bind(new IPEndPoint(address ?? Any.Address, port));
        return socket;
    }

    private IPEndPoint Ask(Socket client, int host, int length = 1) => Carry(client, Entry(host), _server, length);

    private IPEndPoint Answer(IPEndPoint seen, Socket client, int length) => Carry(_server, seen, client, length);

    /// <summary>Returns the sender as the receiver sees it.</summary>
    private IPEndPoint Carry(Socket sender, IPEndPoint to, Socket receiver, int length)
    {
        EndPoint from = Any;
        sender.SendTo(new byte[length], to);
        Assert.That(receiver.ReceiveFrom(_buffer, ref from), Is.EqualTo(length));
        return (IPEndPoint)from;
    }
}
