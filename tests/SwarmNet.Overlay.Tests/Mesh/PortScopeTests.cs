using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Ports for chosen addresses and clients. Host 1 has a second address, .101, and the stranger one, .51.</summary>
[Category("Kernel")]
public sealed class PortScopeTests
{
    private const string Open = "task";
    private const string Refused = nameof(SocketError.ConnectionRefused);

    public enum Way
    {
        IPv4,
        IPv6,
        Proxied,
    }

    [Test]
    public async Task A_port_answers_within_its_scope_alone([Values] Way way)
    {
        await using MeshLab lab = NewLab();
        bool ipv6 = way != Way.IPv4;
        (string first, string second) = (MeshLab.AddressOf(1, ipv6), MeshLab.AddressOf(101, ipv6));
        (string client, string other) = (MeshLab.AddressOf(50, ipv6), MeshLab.AddressOf(51, ipv6));
        var port = new PublishedPort(ProtocolType.Tcp, 8080, [MeshLab.Backend with { AcceptsIPv6 = way == Way.IPv6 }]);
        lab.Net.ServeTcp(lab.Task, 80, Open, MeshLab.Any(way == Way.IPv6));

        lab.SetPorts(port with { Scope = new(Prefixes(ipv6 ? "fd99::100/120" : "10.99.0.96/28"), null) }, port with { Port = 8081, LastPort = 8081 });
        Assert.That(await AskAsync(lab, "stranger", second), Is.EqualTo(Open));
        Assert.That(await AskAsync(lab, "stranger", first), Is.EqualTo(Refused));
        Assert.That(await AskAsync(lab, "host1", first), Is.EqualTo(Refused), "also from the host");
        Assert.That(await AskAsync(lab, "stranger", MeshLab.AddressOf(101, !ipv6)), Is.EqualTo(Refused), "the other family");
        Assert.That(await AskAsync(lab, "stranger", first, port: 8081), Is.EqualTo(Open), "another port");

        lab.SetPorts(port with { Scope = new(null, Prefixes(ipv6 ? $"{client}/128" : $"{client}/32")) });
        Assert.That(await AskAsync(lab, "stranger", first, client), Is.EqualTo(Open));
        Assert.That(await AskAsync(lab, "stranger", first, other), Is.EqualTo(Refused));
        Assert.That(lab.Hosts[0].Mesh.Repair().Concat(lab.Meshes6[0].Repair()), Is.Empty);

        lab.Net.Exec("host1", $"nft delete table {(ipv6 ? "ip6" : "ip")} swarmnet_scopes");
        Assert.That(string.Join('|', lab.Hosts[0].Mesh.Repair().Concat(lab.Meshes6[0].Repair())), Is.EqualTo("table swarmnet_scopes was missing"));
        Assert.That(await AskAsync(lab, "stranger", first, other), Is.EqualTo(Refused));

        lab.SetPorts(port);
        Assert.That(await AskAsync(lab, "stranger", first, other), Is.EqualTo(Open));
        Assert.That(lab.Net.Exec("host1", "nft list tables"), Does.Not.Contain("scopes"), "no cost is left");
    }

    [Test]
    public async Task Loopback_is_the_hosts_own([Values] bool isByScope)
    {
        await using MeshLab lab = NewLab();
        lab.Net.ServeUdp(lab.Task, 53, Open);
        PortBackend[] backends = [MeshLab.Backend with { TargetPort = 53 }];
        PublishedPort own = new(ProtocolType.Udp, 5300, backends);
        lab.SetPorts(isByScope ? own with { Scope = new(Prefixes("127.0.0.1/32"), null) } : own with { HostIp = IPAddress.Loopback }, new(ProtocolType.Udp, 5301, backends));
        Assert.That(await TestNet.AskUdp(lab.Net["host1"], "127.0.0.1", 5300), Does.StartWith(Open));

        // A neighbour that routes 127.0.0.1 to the host. What it sends second has been answered, so the first has been dealt with.
        lab.Net.Exec("stranger", "sysctl -qw net.ipv4.conf.eth0.route_localnet=1");
        lab.Net.Exec("stranger", "ip address flush dev lo");
        lab.Net.Exec("stranger", "ip route add 127.0.0.1/32 via 10.99.0.1");
        await lab.Open("stranger", SocketType.Dgram, ipv6: false).SendToAsync(new byte[1], new IPEndPoint(IPAddress.Loopback, 5300));
        Assert.That(await TestNet.AskUdp(lab.Net["stranger"], "10.99.0.1", 5301), Does.StartWith(Open));
        Assert.That(lab.Net.Exec("host1", "conntrack -L -p udp -s 10.99.0.50"), Does.Contain("dport=5301 ").And.Not.Contain("dport=5300 "));
    }

    [Test]
    public async Task The_same_port_of_other_hosts_is_not_concerned_nor_one_that_could_not_be_published()
    {
        await using MeshLab lab = NewLab();
        var closed = new PublishedPort(ProtocolType.Tcp, 8080, [MeshLab.Backend]) { Scope = new([], []) };
        lab.Net.ServeTcp(lab.Net["stranger"], 8080, Open);
        lab.Net.ServeTcp(lab.Net["host1"], 22, Open);
        lab.SetPorts(closed);
        Assert.That(() => lab.Hosts[0].Mesh.SetPorts([closed, closed with { Port = 22, LastPort = 22 }]), Throws.TypeOf<PortConflictException>());
        Assert.That(await AskAsync(lab, "host1", "10.99.0.50"), Is.EqualTo(Open));
        Assert.That(await AskAsync(lab, "stranger", "10.99.0.1", port: 22), Is.EqualTo(Open));
        Assert.That(await AskAsync(lab, "stranger", "10.99.0.1"), Is.EqualTo(Refused));
    }

    [Test]
    public void Two_scopes_allow_what_both_do()
    {
        var one = new PortScope(Prefixes("10.0.0.0/8", "fd00::/16"), null);
        var two = new PortScope(Prefixes("10.1.0.0/16", "192.0.2.0/24", "fd00::/8"), Prefixes("192.0.2.7/32"));
        Assert.That(one.Intersect(two), Is.EqualTo(new PortScope(Prefixes("10.1.0.0/16", "fd00::/16"), two.Clients)));
        Assert.That(one.Intersect(new(Prefixes("127.0.0.1/32"), null)).HostIps, Is.Empty);
    }

    private static IPNetwork[] Prefixes(params string[] texts) => [.. texts.Select(IPNetwork.Parse)];

    private static MeshLab NewLab()
    {
        var lab = new MeshLab();
        foreach ((string host, int number) in new[] { ("host1", 101), ("stranger", 51) })
        {
            lab.AddAddress(host, MeshLab.AddressOf(number, ipv6: true));
            lab.Net.Exec(host, $"ip address add 10.99.0.{number}/24 dev eth0");
        }

        return lab;
    }

    private static async Task<string> AskAsync(MeshLab lab, string from, string address, string? source = null, int port = 8080)
    {
        try
        {
            return (await TestNet.AskTcp(lab.Net[from], address, port, source)).Split(' ')[0];
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode.ToString();
        }
    }
}
