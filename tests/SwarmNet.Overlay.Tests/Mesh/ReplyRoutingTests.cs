using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Host 1 has a second card (10.88.0.1, fd88::1) with its own routing table and strict reverse path filtering. Only that table leads to
/// the client (172.30.0.5, fd30::5); the main table's default route leads elsewhere.
/// </summary>
[Category("Kernel")]
public sealed class ReplyRoutingTests
{
    private const string OwnRules = "ip rule add from 10.88.0.0/24 table 100 priority 100; ip -6 rule add from fd88::1 table 100 priority 100";

    private MeshLab _lab = null!;

    private TestNet Net => _lab.Net;

    private TestHost Host => _lab.Hosts[0];

    [SetUp]
    public void Build()
    {
        _lab = new MeshLab();
        Net.Switch("private", "eth1", ("host1", "10.88.0.1/24"), ("client", "10.88.0.9/24"));
        Net.Script("client", "ip address add 172.30.0.5/32 dev eth1; ip address add fd88::9/64 dev eth1 nodad; "
            + "ip address add fd30::5/128 dev eth1 nodad");
        Net.Script("host1", "sysctl -qw net.ipv4.conf.all.rp_filter=1; ip address add fd88::1/64 dev eth1 nodad; "
            + "ip route add default via 10.99.0.50; ip route add default via 10.88.0.9 table 100; "
            + "ip route add default via fd99::50; ip route add default via fd88::9 table 100");
    }

    [TearDown]
    public async Task Remove() => await _lab.DisposeAsync();

    [Test]
    public async Task The_mesh_replies_by_the_card_that_was_asked([Values] bool ipv6)
    {
        Net.Script("host1", OwnRules);
        _lab.Publish(MeshLab.Backend);
        Socket listener = _lab.Listen(ipv6);
        Socket client = _lab.Open("client", SocketType.Stream, ipv6);
        IPAddress source = IPAddress.Parse(ipv6 ? "fd30::5" : "172.30.0.5");
        using var timeout = new CancellationTokenSource(TestNet.Patience);
        client.Bind(new IPEndPoint(source, 0));
        await client.ConnectAsync(IPAddress.Parse(ipv6 ? "fd88::1" : "10.88.0.1"), 8080, timeout.Token);
        using Socket server = await listener.AcceptAsync(timeout.Token);
        Assert.That(((IPEndPoint)server.RemoteEndPoint!).Address, Is.EqualTo(source));

        // Enough packets for the connection to enter the flow table.
        for (int round = 0; round < 400; round++)
        {
            await MeshLab.CarryAsync(client, server);
            await MeshLab.CarryAsync(server, client, 3000);
        }

        (Socket other, Socket accepted) = await _lab.ConnectAsync(listener, ipv6);
        await MeshLab.CarryAsync(accepted, other);
    }

    [Test]
    public async Task A_container_of_the_host_replies_by_that_card_and_is_a_client_of_it()
    {
        Net.Script("host1", OwnRules + "; ip link add name br0 up type bridge; ip address add 172.31.0.1/24 dev br0");
        Net.Add("guest");
        Net.Script("host1", $"ip link add name vm up master br0 type veth peer name eth0 netns {Net.Folder}/guest");
        Net.Script("guest", "ip address add 172.31.0.2/24 dev eth0; ip link set eth0 up; ip route add default via 172.31.0.1");
        IPAddress backend = Host.Gateway.Attach(Net.Add("server"), "eth0");
        Host.Gateway.Attach(Net.Add("neighbour"), "eth0");
        Net.ServeTcp(Net["server"], 80, "server");
        Host.Mesh.SetPorts([new PublishedPort(ProtocolType.Tcp, 8080, [new PortBackend(backend, 80)])]);

        Assert.That(await TestNet.AskTcp(Net["client"], "10.88.0.1", 8080, "172.30.0.5"), Is.EqualTo("server 172.30.0.5"));
        Assert.That(await TestNet.AskTcp(Net["guest"], "10.88.0.1", 8080), Is.EqualTo("server 172.31.0.2"));
        Assert.That(await TestNet.AskTcp(Net["neighbour"], "10.88.0.1", 8080), Does.StartWith("server"));
    }

    /// <summary>The owner's rule selects these clients by their own address, and its table has no route to containers.</summary>
    [TestCase("client", "10.88.0.1", "10.88.0.9")]
    [TestCase("host1", "10.88.0.1", "10.88.0.1")]
    [TestCase("client", "fd88::1", "fd88::9")]
    [TestCase("client", "fd88::1", "fd30::5")]
    [TestCase("host1", "fd88::1", "fd88::1")]
    public async Task A_container_answers_the_cards_neighbours_and_the_host_itself(string client, string card, string source)
    {
        Net.Script("host1", OwnRules + "; ip -6 rule add from fd88::/64 table 100 priority 101");
        var gateway = Net.Own(Gateway.HostGateway.Open(new() { Namespace = Host.Namespace, IPv6Subnet = IPNetwork.Parse("fd77::/64") }));
        PublishedPort[] ports = [new(ProtocolType.Tcp, 8080, [new PortBackend(gateway.AttachDualStack(Net.Add("server"), "eth0"), 80)])];
        Net.ServeTcp(Net["server"], 80, "server", MeshLab.Any(card.Contains(':')));
        Host.Mesh.SetPorts(ports);
        _lab.Meshes6[0].SetPorts(ports);
        gateway.SetIPv6Ports(ports);

        Assert.That(await TestNet.AskTcp(Net[client], card, 8080, source), Is.EqualTo($"server {source}"));
        Assert.That(Host.Mesh.Repair().Concat(_lab.Meshes6[0].Repair()), Is.Empty);
        Host.Mesh.Delete();
        _lab.Meshes6[0].Delete();
        Assert.That(Net.Script("host1", "ip rule; ip -6 rule"), Does.Not.Contain("fwmark"));
    }

    [Test]
    public async Task The_owners_rules_are_followed_and_nothing_remains_without_them([Values(0, 1)] int validMark)
    {
        Net.Script("host1", $"sysctl -qw net.ipv4.conf.eth1.src_valid_mark={validMark}");
        string plain = Rules();
        Net.ServeUdp(_lab.Task, 53, "task");
        _lab.Publish(MeshLab.Backend);
        Assert.That(Rules(), Is.EqualTo(plain));

        Net.Script("host1", "ip rule add from 10.88.0.1 table 100 priority 100");
        string owners = Rules();
        Assert.That(Host.Mesh.Repair(), Is.Empty, "the owner's change is no damage");
        Socket client = _lab.Open("client", SocketType.Dgram, ipv6: false);
        client.Bind(IPEndPoint.Parse("172.30.0.5:0"));
        Assert.That(await TestNet.AskUdp(client, "10.88.0.1", 5300), Does.StartWith("task"));

        string followed = Rules();
        Net.Script("host1", $"ip rule delete priority 99; nft delete table ip {RoutingMesh.RepliesTableName}");
        Assert.That(Host.Mesh.Repair(), Has.Count.EqualTo(2));
        Assert.That(Rules(), Is.EqualTo(followed));
        Assert.That(Host.Mesh.Repair(), Is.Empty);

        Host.Mesh.SetPorts([]);
        Assert.That(Rules(), Is.EqualTo(owners));

        string Rules() => Net.Script("host1", "ip rule | sort")
            + Net.Exec("host1", "nft list tables").Contains(RoutingMesh.RepliesTableName)
            + Net.Exec("host1", "sysctl net.ipv4.conf.eth1.src_valid_mark");
    }
}
