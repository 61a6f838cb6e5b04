using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Firewall;

/// <summary>Host 1 publishes 8080/tcp and 5300/udp, and has a plain server on 9090 of both protocols, which is the oracle.</summary>
[Category("Kernel")]
[TestFixture(false)]
[TestFixture(true)]
[Parallelizable(ParallelScope.Fixtures)]
public sealed class InputGateTests(bool ipv6)
{
    private const string Ports = "meta l4proto { tcp, udp } th dport { 8080, 5300, 9090 }", Silent = "silent";

    private MeshLab _lab = null!;
    private InputGate _gate = null!;

    private string Host => MeshLab.AddressOf(1, ipv6);

    private string Stranger => MeshLab.AddressOf(50, ipv6);

    private string FromStranger => $"{(ipv6 ? "ip6" : "ip")} saddr {Stranger}";

    [SetUp]
    public void Build()
    {
        _lab = new MeshLab();
        _lab.Publish(MeshLab.Backend);
        _lab.Net.ServeTcp(_lab.Task, 80, "served", MeshLab.Any(ipv6));
        _lab.Net.ServeUdp(_lab.Task, 53, "served", MeshLab.Any(ipv6));
        _lab.Net.ServeTcp(_lab.Net["host1"], 9090, "served", MeshLab.Any(ipv6));
        _lab.Net.ServeUdp(_lab.Net["host1"], 9090, "served", MeshLab.Any(ipv6));
        _gate = new InputGate(_lab.Net["host1"]);
        _gate.Repair();
    }

    [TearDown]
    public async Task Remove()
    {
        _gate?.Dispose();
        await _lab.DisposeAsync();
    }

    [Test]
    public async Task A_client_gets_from_a_published_port_what_it_gets_from_a_plain_server()
    {
        (string Rules, string Expected)[] cases =
        [
            ("ct status dnat accept", Silent),
            ($"iifname eth0 {FromStranger} ct state new {Ports} accept", $"served {Stranger}"),
            ($"{FromStranger} drop; {Ports} accept", Silent),
            ($"iifname eth1 {Ports} accept; {Ports} reject", "refused"),
        ];
        foreach ((string rules, string expected) in cases)
        {
            SetInput(rules);
            Assert.That(await Task.WhenAll(AskAsync(8080), AskAsync(9090), AskAsync(5300, isUdp: true), AskAsync(9090, isUdp: true)),
                Is.All.EqualTo(expected), rules);
        }

        Assert.That(await TestNet.AskTcp(_lab.Net["host1"], Host, 8080), Does.StartWith("served"), "the host itself");
        Assert.That(_gate.Repair().Concat(_lab.Hosts[0].Mesh.Repair()).Concat(_lab.Meshes6[0].Repair()), Is.Empty);
        _gate.Delete();
        Assert.That(await AskAsync(8080), Does.StartWith("served"), "without the gate");
        Assert.That(_lab.Net.Script("host1", "nft list ruleset; ip link"), Does.Not.Match("swarm(net)?_input"));
    }

    [Test]
    public async Task Input_and_forward_rules_see_a_first_packet_once_and_on_its_own_link()
    {
        SetInput($"{Ports} counter accept");
        _lab.Net.Exec("host1", "nft \"add chain inet own through { type filter hook forward priority 0; }; "
            + "add rule inet own through ct state new iifname eth0 counter\"");
        _lab.Net["host1"].SetSysctl("net.ipv4.conf.all.rp_filter", "1");
        for (int i = 0; i < 3; i++)
        {
            Assert.That(await AskAsync(8080), Does.StartWith("served"));
        }

        Assert.That(_lab.Net.Exec("host1", "nft list table inet own").Split("packets 3 "), Has.Length.EqualTo(3));
        _lab.Net.Exec("host1", "nft add rule inet own through ct state new iifname eth0 drop");
        Assert.That(await AskAsync(8080), Is.EqualTo(Silent));
    }

    [Test]
    public async Task A_first_datagram_in_fragments_arrives_on_a_bridge_that_is_made_later()
    {
        SetInput($"iifname br0 {Ports} accept");
        _lab.Net.Script("host1", "ip link add br0 up address $(ip -br link show eth0 | awk '{print $3}') type bridge; "
            + "ip address flush dev eth0; ip link set eth0 master br0; "
            + "ip address add 10.99.0.1/24 dev br0; ip address add fd99::1/64 dev br0 nodad; ip address add fe80::1/64 dev br0 nodad");
        _lab.Net.Script("stranger", "ip link set eth0 mtu 1300");
        Assert.That(await AskAsync(8080), Is.EqualTo(Silent), "a link that the gate does not know");

        Assert.That(_gate.Repair(), Is.Empty);
        Assert.That(await AskAsync(8080), Does.StartWith("served"));
        Assert.That(await AskAsync(5300, isUdp: true, bytes: 1400), Does.StartWith("served"));
    }

    [Test]
    public async Task Exceptions_open_only_what_they_name_and_outlive_the_process()
    {
        SetInput($"ct mark {InputGate.Mark} accept");
        GuardedPort published = new(ProtocolType.Tcp, 8080), plain = new(ProtocolType.Tcp, 9090);
        foreach (GateExceptions exceptions in (GateExceptions[])
            [new() { MarkedPorts = [published, plain] }, new() { ExemptPorts = [published, plain] }])
        {
            _gate.Exceptions = exceptions;
            _gate.Repair();
            Assert.That(await Task.WhenAll(AskAsync(8080), AskAsync(5300, isUdp: true), AskAsync(9090)),
                Is.EqualTo([$"served {Stranger}", Silent, Silent]));
        }

        _gate.Exceptions = new() { TrustedClients = [IPAddress.Parse(Stranger)] };
        _gate.Repair();
        _gate.Dispose();
        Assert.That(await AskAsync(5300, isUdp: true), Does.StartWith("served"));
        _gate = new InputGate(_lab.Net["host1"]);
        Assert.That(_gate.ReadTrustedClients(), Is.EqualTo([IPAddress.Parse(Stranger)]));
    }

    [Test]
    public async Task What_others_remove_is_repaired_and_open_connections_go_on()
    {
        SetInput($"{Ports} accept");
        _lab.SetPorts(new PublishedPort(ProtocolType.Tcp, 8080, [MeshLab.Backend with { TargetPort = 82 }]));
        using Socket listener = _lab.Open("task", SocketType.Stream, ipv6);
        listener.Bind(new IPEndPoint(IPAddress.Parse(MeshLab.Any(ipv6)), 82));
        listener.Listen();
        (Socket client, Socket server) = await _lab.ConnectAsync(listener, ipv6);
        string family = ipv6 ? "ip6" : "ip";
        foreach (string damage in (string[])
        [
            "ip link del swarm_input", "ip link set swarm_input down", "tc qdisc del dev swarm_input clsact",
            "ip neighbour flush dev swarm_input nud permanent", $"nft delete table {family} swarmnet_input",
        ])
        {
            _lab.Net.Exec("host1", damage);
            Assert.That(_gate.Repair(), Is.Not.Empty, damage);
            Assert.That(_gate.Repair(inspectOnly: true), Is.Empty, damage);
            await _lab.ConnectAsync(listener, ipv6);
            await MeshLab.CarryAsync(client, server);
        }

        // An administrator may save all rules, and load them again.
        _lab.Net.Script(
            "host1", "{ echo flush ruleset; nft list table ip swarmnet_input; nft list table ip6 swarmnet_input; } | nft -c -f -");
    }

    [Test]
    public async Task The_ports_of_a_gateway_are_judged_and_its_containers_are_not()
    {
        using HostGateway gateway =
            HostGateway.Open(new() { Namespace = _lab.Net["host1"], Name = "swarm_second", IPv6Subnet = IPNetwork.Parse("fd00:1::/64") });
        IPAddress address = gateway.AttachDualStack(_lab.Net.Add("container"), "eth0");
        _lab.Net.ServeTcp(_lab.Net["container"], 80, "served", MeshLab.Any(ipv6));
        PublishedPort[] ports = [new(ProtocolType.Tcp, 8080, [new(address, 80)])];
        _lab.Meshes6[0].SetPorts([]);
        _lab.Hosts[0].Mesh.SetPorts(ports);
        gateway.SetIPv6Ports(ports);
        _lab.Net.Exec("host1", "ip address add fe80::9/64 dev eth0 nodad");

        SetInput("");
        Assert.That(await AskAsync(8080), Is.EqualTo(Silent));
        Assert.That(await TestNet.AskTcp(_lab.Net["container"], Host, 8080), Does.StartWith("served"));
        SetInput($"{Ports} accept");
        Assert.That(await AskAsync(8080), Is.EqualTo($"served {Stranger}"));
    }

    private void SetInput(string rules) => _lab.Net.Exec("host1", "nft \"table inet own; delete table inet own; table inet own { "
        + "chain in { type filter hook input priority 0; policy drop; ct state established,related accept; iif lo accept; "
        + $"meta l4proto ipv6-icmp accept; udp dport 4789 accept; {rules}; }}; }}\"");

    private async Task<string> AskAsync(int port, bool isUdp = false, int bytes = 1)
    {
        using Socket client = _lab.Open("stranger", isUdp ? SocketType.Dgram : SocketType.Stream, ipv6);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1.5));
        try
        {
            byte[] answer = new byte[100];
            await client.ConnectAsync(IPAddress.Parse(Host), port, timeout.Token);
            await client.SendAsync(new byte[isUdp ? bytes : 0], timeout.Token);
            int length = await client.ReceiveAsync(answer, timeout.Token);
            return System.Text.Encoding.ASCII.GetString(answer, 0, length).Trim('\0', '\n');
        }
        catch (OperationCanceledException)
        {
            return Silent;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return "refused";
        }
    }
}
