using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Networks;

/// <summary>
/// Host 2 has a task, a dual-stack container and a bridge like Docker's. Plain sockets stand in for the tunnel (on a custom port) and
/// the gossip. Each path is used without the guard first, so a test cannot pass for lack of a route.
/// </summary>
[Category("Kernel")]
public sealed class HostTrafficGuardTests
{
    private const ushort Tunnel = 7789;
    private const ushort Gossip = 7946;
    private const ushort Other = 7000;

    private MeshLab _lab = null!;

    private TestNet Net => _lab.Net;

    [OneTimeSetUp]
    public void Build()
    {
        _lab = new MeshLab();
        HostGateway gateway = Net.Own(HostGateway.Open(new() { Namespace = Net["host2"], IPv6Subnet = IPNetwork.Parse("fd77::/64") }));
        gateway.AttachDualStack(Net.Add("container"), "eth0");
        Net.Add("docker");
        Net.Script("host2", $"ip link add name br-0123456789ab up type veth peer name eth0 netns {Net.Folder}/docker; "
            + "ip address add 192.168.7.1/24 dev br-0123456789ab; sysctl -qw net.ipv4.conf.all.rp_filter=0");
        Net.Script("docker", "ip address add 192.168.7.2/24 dev eth0; ip link set eth0 up; ip route add default via 192.168.7.1");
        Net.Exec(
            "host2", "nft \"table ip docker { chain c { type nat hook postrouting priority 100; ip saddr 192.168.7.2 masquerade; }; }\"");
        _lab.Publish(MeshLab.Backend);
    }

    [TearDown]
    public void RemoveGuard() => HostTrafficGuard.Delete(Net["host2"]);

    [OneTimeTearDown]
    public async Task Remove() => await _lab.DisposeAsync();

    [TestCase("task", false)]
    [TestCase("docker", false)]
    [TestCase("container", false)]
    [TestCase("container", true)]
    public async Task No_datagram_reaches_a_guarded_port_of_any_host(string from, bool ipv6)
    {
        foreach ((int host, ushort port) in new[] { (1, Tunnel), (1, Gossip), (2, Tunnel), (2, Gossip) })
        {
            using Socket sender = Bind(from, ipv6, 0), receiver = Bind($"host{host}", ipv6, port);
            await AssertOnlyUnguardedArrivesAsync(sender, receiver, Address(host, ipv6, port));
        }
    }

    [Test]
    public async Task A_published_port_does_not_answer_to_a_guarded_port([Values] bool ipv6)
    {
        using Socket server = Bind("task", ipv6, 53), client = Bind("stranger", ipv6, Tunnel);
        await client.SendToAsync(new byte[1], Address(2, ipv6, 5300));
        await AssertOnlyUnguardedArrivesAsync(server, client, (await ReceiveAsync(server)).RemoteEndPoint);
    }

    [Test]
    public async Task A_guarded_port_cannot_be_published()
    {
        _lab.SetPorts(new PublishedPort(ProtocolType.Udp, Gossip, [MeshLab.Backend with { TargetPort = 53 }]));
        try
        {
            using Socket server = Bind("task", ipv6: false, 53), client = Bind("stranger", ipv6: false, 0);
            await AssertOnlyUnguardedArrivesAsync(client, server, Address(2, ipv6: false, Gossip));
        }
        finally
        {
            _lab.Publish(MeshLab.Backend);
        }
    }

    [Test]
    public async Task A_container_neither_keeps_nor_gets_the_hosts_port([Values] bool ipv6)
    {
        using Socket container = Bind("container", ipv6, Tunnel), host = Bind("host2", ipv6, Tunnel), peer = Bind("host1", ipv6, Other);
        await container.SendToAsync(new byte[1], Address(1, ipv6, Other));
        Assert.That((await ReceiveAsync(peer)).RemoteEndPoint, Is.EqualTo(Address(2, ipv6, Tunnel)), "before the host joins");

        using HostTrafficGuard guard = Guard();
        await container.SendToAsync(new byte[1], Address(1, ipv6, Other));
        EndPoint moved = (await ReceiveAsync(peer)).RemoteEndPoint;
        await peer.SendToAsync(new byte[2], Address(2, ipv6, Tunnel));
        await peer.SendToAsync(new byte[3], moved);
        Assert.That(((await ReceiveAsync(host)).ReceivedBytes, (await ReceiveAsync(container)).ReceivedBytes), Is.EqualTo((2, 3)));
    }

    [Test]
    public async Task A_bridge_of_the_hosts_owner_is_left_alone()
    {
        Net.Switch("office", "br-lan", ("host2", "10.88.0.2/24"), ("peer", "10.88.0.9/24"));
        using HostTrafficGuard guard = Guard();
        using Socket sender = Bind("peer", ipv6: false, 0), receiver = Bind("host2", ipv6: false, Gossip);
        await sender.SendToAsync(new byte[1], new IPEndPoint(IPAddress.Parse("10.88.0.2"), Gossip));
        Assert.That((await ReceiveAsync(receiver)).ReceivedBytes, Is.EqualTo(1));
    }

    [Test]
    public async Task No_connection_reaches_the_gossip_port([Values(1, 2)] int host)
    {
        using Socket listener = _lab.Open($"host{host}", SocketType.Stream, ipv6: false);
        listener.Bind(new IPEndPoint(IPAddress.Any, Gossip));
        listener.Listen();
        using HostTrafficGuard guard = Guard();
        using Socket refused = _lab.Open("task", SocketType.Stream, ipv6: false);
        refused.Blocking = false;
        Assert.Throws<SocketException>(() => refused.Connect(Address(host, ipv6: false, Gossip)));
        string counter = $"nft list counter ip {HostTrafficGuard.TableName} dropped";
        await TestNet.Until(() => !Net.Exec("host2", counter).Contains("packets 0 ", StringComparison.Ordinal), TestNet.Patience, "a drop");
        Assert.That(listener.Poll(0, SelectMode.SelectRead), Is.False);
    }

    [Test]
    public async Task A_published_port_answers_in_fragments([Values] bool ipv6)
    {
        using HostTrafficGuard guard = Guard();
        using Socket server = Bind("task", ipv6, 53), client = Bind("stranger", ipv6, 0);
        await client.SendToAsync(new byte[1], Address(2, ipv6, 5300));
        await server.SendToAsync(new byte[5000], (await ReceiveAsync(server)).RemoteEndPoint);
        Assert.That((await ReceiveAsync(client)).ReceivedBytes, Is.EqualTo(5000));
    }

    [Test]
    public async Task Other_traffic_passes_and_the_rules_are_repaired()
    {
        using HostTrafficGuard guard = Guard();
        Net.Exec("host2", $"nft delete table ip {HostTrafficGuard.TableName}");
        Assert.That(guard.Repair(), Has.Count.EqualTo(1));
        Assert.That(guard.Repair(), Is.Empty);

        // An owner who saves the rules can load them again.
        string saved = Path.Combine(Net.Folder, "rules");
        Net.Script("host2", $"for family in ip ip6; do nft list table $family {HostTrafficGuard.TableName}; done >{saved}; "
            + $"trap 'rm {saved}' EXIT;  nft -c -f {saved}");

        Net.ServeTcp(Net["host1"], Gossip, "host1");
        Net.ServeTcp(Net["host1"], Other, "host1");
        Assert.That(await TestNet.AskTcp(Net["host2"], "10.99.0.1", Gossip), Is.EqualTo("host1 10.99.0.2"));
        Assert.That(await TestNet.AskTcp(Net["task"], "10.99.0.1", Other), Is.EqualTo("host1 10.99.0.2"));

        using var timeout = new CancellationTokenSource(TestNet.Patience);
        using Socket listener = _lab.Listen(ipv6: false), client = _lab.Open("stranger", SocketType.Stream, ipv6: false);
        client.Bind(new IPEndPoint(IPAddress.Any, Gossip));
        await client.ConnectAsync(Address(2, ipv6: false, 8080), timeout.Token);

        using Socket sender = Bind("container", ipv6: false, 0), receiver = Bind("host1", ipv6: false, Other);
        await sender.SendToAsync(new byte[5000], Address(1, ipv6: false, Other));
        Assert.That((await ReceiveAsync(receiver)).ReceivedBytes, Is.EqualTo(5000));
    }

    private static IPEndPoint Address(int host, bool ipv6, int port) => new(IPAddress.Parse(MeshLab.AddressOf(host, ipv6)), port);

    private static Task<SocketReceiveFromResult> ReceiveAsync(Socket socket) =>
        socket.ReceiveFromAsync(new byte[8000], socket.LocalEndPoint!).WaitAsync(TestNet.Patience);

    /// <summary>What is sent under the guard, whole or in fragments, would arrive before the last datagram.</summary>
    private async Task AssertOnlyUnguardedArrivesAsync(Socket sender, Socket receiver, EndPoint to)
    {
        await sender.SendToAsync(new byte[1], to);
        Assert.That((await ReceiveAsync(receiver)).ReceivedBytes, Is.EqualTo(1));
        using (Guard())
        {
            await sender.SendToAsync(new byte[2], to);
            await sender.SendToAsync(new byte[5000], to);
        }

        RemoveGuard();
        await sender.SendToAsync(new byte[3], to);
        Assert.That((await ReceiveAsync(receiver)).ReceivedBytes, Is.EqualTo(3), $"to {to}");
    }

    private HostTrafficGuard Guard() =>
        HostTrafficGuard.Open(Net["host2"], IPAddress.Parse("10.99.0.2"), Tunnel, Gossip, TestHost.IngressInterface);

    private Socket Bind(string ns, bool ipv6, int port)
    {
        Socket socket = _lab.Open(ns, SocketType.Dgram, ipv6);
        socket.Bind(new IPEndPoint(IPAddress.Parse(MeshLab.Any(ipv6)), port));
        return socket;
    }
}
