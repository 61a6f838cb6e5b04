using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;
using static System.Net.IPAddress;

namespace SwarmNet.Overlay.Dialogues;

/// <summary>A way from a client to a server.</summary>
internal sealed record Route(string Name, FaultyLink Link, IPAddress Address, int TcpPort, int? UdpPort, DialogueServer Server)
{
    /// <summary>Another entry host, through which the client already uses the same source port.</summary>
    public IPAddress? Rival { get; init; }
}

/// <summary>Every way to a task, and beside them a host with a plain DNAT rule.</summary>
internal sealed class DialogueLab(bool isFast, bool usesZones) : IAsyncDisposable
{
    private readonly MeshLab _mesh = new(usesZones: usesZones);

    public List<Route> Routes { get; } = [];

    public List<Route> Oracles { get; } = [];

    private TestNet Net => _mesh.Net;

    private string HookFolder => $"{Net.Folder}-hooks";

    public void Build(params BalancerKind[] balancers)
    {
        Array.ForEach(isFast ? _mesh.Hosts : [], host => host.UseFastPath(TimeSpan.FromMilliseconds(100)));
        AddOracle();
        AddPorts();
        AddBalancers(balancers);
    }

    public override string ToString() => $"{(isFast ? "fast path" : "kernel's path")}{(usesZones ? " with zones" : "")}";

    public async ValueTask DisposeAsync()
    {
        await _mesh.DisposeAsync();
        SocketHooks.Delete(HookFolder);
    }

    private void AddOracle()
    {
        Net.Switch("plain", "eth0", ("visitor", "10.98.0.50/24"), ("router", "10.98.0.1/24"));
        Net.Add("server");
        _mesh.AddAddress("visitor", "fd98::50");
        _mesh.AddAddress("router", "fd98::1");
        Net.Script("router", $$"""
            ip link add inner up type veth peer name eth0 netns {{Net["server"].Path}}
            ip address add 10.97.0.1/24 dev inner; ip address add fd97::1/64 dev inner nodad
            sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
            nft 'table inet nat { chain c { type nat hook prerouting priority -100; meta l4proto != { tcp, udp } accept
                ip daddr 10.98.0.1 dnat ip to 10.97.0.2; ip6 daddr fd98::1 dnat ip6 to fd97::2; }; }'
            """);
        Net.Script("server", """
            ip link set eth0 up; ip address add 10.97.0.2/24 dev eth0; ip address add fd97::2/64 dev eth0 nodad
            ip route add default via 10.97.0.1; ip route add default via fd97::1
            """);
        var (link, server) = (Net.Own(new FaultyLink(Net, "visitor")), Net.Own(new DialogueServer(Net["server"])));
        Oracles.AddRange(new("DNAT", link, Parse("10.98.0.1"), 80, 53, server), new("DNAT", link, Parse("fd98::1"), 80, 53, server));
    }

    private void AddPorts()
    {
        PortBackend local = new(_mesh.Hosts[0].Gateway.Attach(Net.Add("local"), "eth0"), 80);
        PublishedPort mesh = new(ProtocolType.Tcp, 8080, [MeshLab.Backend]) { IsOnIngress = true };
        PublishedPort[] ports =
        [
            mesh,
            new(ProtocolType.Udp, 5300, [MeshLab.Backend with { TargetPort = 53 }]) { IsOnIngress = true },
            new(ProtocolType.Tcp, 8081, mesh.Backends) { IsOnIngress = true, Timeouts = new() { TcpEstablished = TimeSpan.FromHours(1) } },
            new(ProtocolType.Tcp, 8082, [MeshLab.Backend with { AcceptsIPv6 = false }]) { IsOnIngress = true },
            new(ProtocolType.Tcp, 8083, [local]),
            new(ProtocolType.Udp, 5303, [local with { TargetPort = 53 }]),
        ];
        foreach ((TestHost host, IPv6Mesh mesh6) in _mesh.Hosts.Zip(_mesh.Meshes6))
        {
            host.Mesh.SetPorts(ports);
            mesh6.SetPorts(ports);
            using var policy = new TrackingPolicy(new() { Namespace = host.Namespace, IngressInterface = TestHost.IngressInterface });
            policy.Repair();
            policy.SetTunnelPort(4789);
            policy.SetProxiedPorts(mesh6.ProxiedPorts);
        }

        FaultyLink link = Net.Own(new FaultyLink(Net, "stranger"));
        var (task, onHost) = (Net.Own(new DialogueServer(_mesh.Task)), Net.Own(new DialogueServer(Net["local"])));
        Routes.Add(new("the IPv6 proxy", link, Parse("fd99::1"), 8082, null, task));
        foreach (bool ipv6 in (bool[])[false, true])
        {
            var (far, near) = (Parse(MeshLab.AddressOf(1, ipv6)), Parse(MeshLab.AddressOf(2, ipv6)));
            Routes.AddRange(
                new("the mesh", link, far, 8080, 5300, task),
                new("the mesh of the task's host", link, near, 8080, 5300, task),
                new("a colliding port", link, far, 8080, 5300, task) { Rival = near },
                new("a port with a timeout", link, far, 8081, null, task),
                new("host mode", link, far, 8083, ipv6 ? null : 5303, onHost));
        }
    }

    private void AddBalancers(BalancerKind[] kinds)
    {
        OverlayNetwork[] networks = [.. _mesh.Hosts.Select(OpenDualStack)];
        List<OverlayPeer> peers = [];
        Attach("backend", host: 1, number: 2);
        DialogueServer server = Net.Own(new DialogueServer(Net["backend"]));
        VirtualService[] services = [new(Parse("10.0.2.100"), [new(Parse("10.0.2.2"))]), new(Parse("fd02::100"), [new(Parse("fd02::2"))])];
        foreach (BalancerKind kind in kinds)
        {
            Attach($"{kind}", host: 0, number: 10 + (int)kind);
            IServiceBalancer balancer = Net.Own(kind == BalancerKind.Bpf
                ? SocketBalancer.Open(Net.Own(SocketHooks.Open(HookFolder)), "dialogues")
                : ServiceBalancer.Open(Net[$"{kind}"], kind));
            (balancer as SocketBalancer)?.AddClient(Net[$"{kind}"]);
            balancer.SetServices(services);
            FaultyLink link = Net.Own(new FaultyLink(Net, $"{kind}"));
            Routes.AddRange(services.Select(service => new Route($"{kind}", link, service.Vip, 80, 53, server)));
        }

        Array.ForEach(networks, network => network.SetPeers(peers));

        void Attach(string name, int host, int number)
        {
            var peer = new OverlayPeer(Parse($"10.0.2.{number}"), networks[host].Options.LocalVtep);
            peers.AddRange(peer, peer with { EndpointIp = Parse($"fd02::{number}") });
            networks[host].AttachEndpoint(Net.Add(name), "eth0", peer.EndpointIp, address6: peers[^1].EndpointIp);
            networks[host].DeclareNoForwarding(peer.EndpointIp);
        }
    }

    private OverlayNetwork OpenDualStack(TestHost host)
    {
        OverlayNetwork network = Net.Own(OverlayNetwork.Open(host.Demo.Options with
        {
            Id = "dual",
            Vni = 4098,
            Subnet = IPv4Prefix.Parse("10.0.2.0/24"),
            Gateway = Parse("10.0.2.1"),
            IPv6Subnet = IPNetwork.Parse("fd02::/64"),
            NamespacePath = Path.Combine(Net.Folder, $"{host.Name}-dual"),
        }));
        network.UseFastPath(host.FastPath);
        return network;
    }
}
