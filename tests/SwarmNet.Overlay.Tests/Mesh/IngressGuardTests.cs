using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

[Category("Kernel")]
public sealed class IngressGuardTests
{
    private const ushort Open = 80;
    private const ushort Restricted = 5432;
    private const ushort Unpublished = 9000;
    private const ushort High = 51820;

    private static readonly IPAddress _server = IPAddress.Parse("10.0.0.5");
    private static readonly IPAddress _node = IPAddress.Parse("10.0.0.2");

    private TestNet _net = null!;

    [SetUp]
    public void SetUp()
    {
        _net = new TestNet();
        _net.Switch("ingress", "eth0", ("server", "10.0.0.5/24"), ("node", "10.0.0.2/24"), ("task", "10.0.0.6/24"));
        _net.Exec("node", "ip link set eth0 address 02:42:0a:00:00:02");
        _net.Exec("task", "ip link set eth0 address 02:42:0a:00:00:06");
    }

    [TearDown]
    public void TearDown() => _net.Dispose();

    [Test]
    public async Task Neighbours_reach_the_open_ports_and_entry_hosts_also_the_restricted_ones([Values] bool isIPv6)
    {
        string address = $"{(isIPv6 ? MeshAddress.Of(_server) : _server)}";
        foreach ((string name, byte last) in ((string, byte)[])[("server", 5), ("node", 2), ("task", 6)])
        {
            _net.Exec(name, $"ip address add {MeshAddress.Of(new IPAddress([10, 0, 0, last]))}/96 dev eth0 nodad");
        }

        ServeAll(isIPv6 ? "::" : "0.0.0.0");
        IngressGuard guard = Guard();
        Assert.That(await ReachedAsync("task", address), Is.EquivalentTo((string[])["80/tcp", "80/udp"]));
        Assert.That(await ReachedAsync("node", address), Is.EquivalentTo((string[])["80/tcp", "80/udp", "5432/tcp", "5432/udp"]));
        Assert.That(guard.Repair(), Is.Empty);
    }

    [Test]
    public async Task The_list_of_entry_hosts_changes_and_lasts_through_a_repair()
    {
        ServeAll();
        IngressGuard guard = Guard();
        guard.SetEntries([IPAddress.Parse("10.0.0.6")]);
        _net.Exec("server", "nft flush ruleset");
        Assert.That(guard.Repair(), Is.Not.Empty);
        guard.SetEntries([IPAddress.Parse("10.0.0.6"), IPAddress.Parse("10.0.0.7")]);
        Assert.That(await TestNet.AskTcp(_net["task"], "10.0.0.5", Restricted), Does.StartWith("5432/tcp"));
        Assert.That(await ReachedAsync("node", "10.0.0.5"), Has.Count.EqualTo(2));
        Assert.That(guard.Repair(), Is.Empty);
    }

    [Test]
    public async Task The_servers_own_requests_are_answered_and_large_datagrams_arrive()
    {
        Guard();
        _net.ServeTcp(_net["task"], 80, "task");
        _net.ServeUdp(_net["task"], 53, "task");
        _net.ServeUdp(_net["server"], Open, "server");
        Assert.That(await TestNet.AskTcp(_net["server"], "10.0.0.6", 80), Does.StartWith("task"));
        Assert.That(await TestNet.AskUdp(_net["server"], "10.0.0.6", 53), Does.StartWith("task"));

        using Socket socket = TestNet.OpenSocket(_net["task"], SocketType.Dgram);
        await socket.SendToAsync(new byte[4000], new IPEndPoint(_server, Open));
        Assert.That(await socket.ReceiveAsync(new byte[100]).WaitAsync(TestNet.Patience), Is.Positive);
    }

    [Test]
    public async Task No_neighbour_reaches_the_servers_other_addresses()
    {
        _net.Exec("server", "ip address add 10.0.1.5/32 dev lo");
        _net.Exec("task", "ip route add 10.0.1.5 via 10.0.0.5");
        ServeAll();
        Assert.That(await TestNet.AskTcp(_net["task"], "10.0.1.5", Open), Does.StartWith("80/tcp"));
        Guard();
        Assert.That(await ReachedAsync("task", "10.0.1.5"), Is.Empty);
    }

    [Test]
    public async Task An_open_connection_survives_only_if_its_port_is_permitted([Values(Open, Unpublished)] ushort port)
    {
        using Socket listener = TestNet.OpenSocket(_net["server"], SocketType.Stream);
        listener.Bind(new IPEndPoint(IPAddress.Any, port));
        listener.Listen();
        using Socket client = TestNet.OpenSocket(_net["task"], SocketType.Stream);
        await client.ConnectAsync(_server, port);
        using Socket accepted = await listener.AcceptAsync();

        Guard();
        await client.SendAsync(new byte[1]);
        TimeSpan timeout = port == Open ? TestNet.Patience : TimeSpan.FromMilliseconds(200);
        Assert.That(accepted.Poll(timeout, SelectMode.SelectRead), Is.EqualTo(port == Open));
    }

    private IngressGuard Guard() => _net.Own(IngressGuard.Open(
        new IngressGuardOptions
        {
            Namespace = _net["server"],
            InterfaceName = "eth0",
            Address = _server,
            OpenPorts = [new(ProtocolType.Tcp, Unpublished, Open), new(ProtocolType.Udp, Unpublished, Open)],
            RestrictedPorts = [new(ProtocolType.Tcp, Restricted, Restricted), new(ProtocolType.Udp, Restricted, Restricted)],
        },
        [_node]));

    private void ServeAll(string address = "0.0.0.0")
    {
        foreach (ushort port in (ushort[])[Open, Restricted, Unpublished, High])
        {
            _net.ServeTcp(_net["server"], port, $"{port}/tcp", address);
            _net.ServeUdp(_net["server"], port, $"{port}/udp", address);
        }
    }

    private async Task<List<string>> ReachedAsync(string client, string address)
    {
        string?[] answers = await Task.WhenAll(((ushort[])[Open, Restricted, Unpublished, High])
            .SelectMany(port => (Task<string>[])[TestNet.AskTcp(_net[client], address, port), TestNet.AskUdp(_net[client], address, port)])
            .Select(TestNet.UnlessDropped));
        return [.. answers.OfType<string>().Select(answer => answer.Split(' ')[0])];
    }
}
