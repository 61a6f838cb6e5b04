using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Testing;

namespace SwarmNet.Overlay.Mesh;

/// <summary>Changes in which only backends differ, and the walks that they share.</summary>
[Category("Kernel")]
public sealed class BackendChangeTests
{
    private readonly StillClock _clock = new();
    private MeshLab _lab = null!;
    private RoutingMesh _mesh = null!;

    private IPv6Mesh Mesh6 => _lab.Meshes6[0];

    [SetUp]
    public async Task Build()
    {
        _lab = new MeshLab();
        TestHost host = _lab.Hosts[0];
        host.Mesh.Dispose();
        await _lab.Meshes6[0].DisposeAsync();
        var options = new RoutingMeshOptions
        {
            Namespace = host.Namespace,
            IngressInterface = TestHost.IngressInterface,
            IsolatesIngress = true,
            SharesWalks = true,
            Time = _clock,
        };
        _mesh = RoutingMesh.Open(options);
        _lab.Meshes6[0] = new IPv6Mesh(options);
    }

    [TearDown]
    public async Task Remove()
    {
        _mesh.Dispose();
        await _lab.DisposeAsync();
    }

    [Test]
    public void After_every_change_the_kernel_has_what_a_whole_list_would_give()
    {
        var random = new Random(TestSeed.Next());
        List<PortBackend>[] backends = [[], [], [], []];
        using Rtnetlink links = Rtnetlink.Open(_lab.Hosts[0].Namespace);
        for (int step = 0; step < 40; step++)
        {
            List<PortBackend> changed = backends[random.Next(backends.Length)];
            PortBackend backend = At(20 + random.Next(5), random.Next(2)) with
            {
                AcceptsIPv6 = random.Next(4) > 0,
                TranslatesSource = random.Next(12) == 0,
                PathMtu = random.Next(12) == 0 ? 1300 : 0,
            };
            changed.RemoveAll(other => other.Ip.Equals(backend.Ip));
            changed.AddRange(random.Next(4) == 0 ? [] : [backend]);
            PublishedPort[] ports =
                [.. backends.Select((own, i) => Port(i == 0 ? ProtocolType.Udp : ProtocolType.Tcp, 8080 + i, [.. own]))];
            Set(ports);

            IEnumerable<PortBackend> all = backends.SelectMany(own => own);
            Assert.That(
                links.GetNeighbours(links.GetLink(TestHost.IngressInterface).Index)
                    .Where(entry => entry.State == NeighbourState.Permanent).Select(entry => entry.Address),
                Is.EquivalentTo(all.Select(one => one.Ip).Union(all.Where(one => one.AcceptsIPv6).Select(one => MeshAddress.Of(one.Ip)))),
                $"step {step}");
            Assert.That(_mesh.Repair(inspectOnly: true).Concat(Mesh6.Repair(inspectOnly: true)), Is.Empty, $"step {step}");
            if (step % 4 == 3)
            {
                // A port that comes and goes takes whole lists, which must find nothing else to change.
                int changes = _mesh.SetPorts([.. ports, Port(ProtocolType.Tcp, 9000)]) + _mesh.SetPorts(ports);
                Assert.That(changes, Is.EqualTo(2), $"step {step}");
            }
        }
    }

    [Test]
    public async Task Connections_to_a_backend_that_has_left_end_with_the_shared_walk(
        [Values] bool ipv6, [Values("time", "return", "port", "repair", "dispose")] string cause)
    {
        Socket listener = _lab.Listen(ipv6);
        Set(Port(ProtocolType.Tcp, 8080, MeshLab.Backend, At(20, weight: 0), At(21, weight: 0)));
        (Socket client, Socket server) = await _lab.ConnectAsync(listener, ipv6);
        await MeshLab.CarryAsync(client, server);

        // The second departure waits a period after the walk for the first.
        Set(Port(ProtocolType.Tcp, 8080, MeshLab.Backend with { Weight = 0 }, At(20)));
        _clock.Advance(200);
        Set(Port(ProtocolType.Tcp, 8080, At(20)));
        _clock.Advance(199);
        Assert.That(CountFlows(ProtocolType.Tcp, 8080), Is.EqualTo(1));
        switch (cause)
        {
            case "time":
                _clock.Advance(1);
                break;
            case "return":
                Set(Port(ProtocolType.Tcp, 8080, MeshLab.Backend, At(20)));
                break;
            case "port":
                Set();
                break;
            case "repair":
                Assert.That(_mesh.Repair().Concat(Mesh6.Repair()), Is.Empty);
                break;
            default:
                _mesh.Dispose();
                await Mesh6.DisposeAsync();
                _lab.Meshes6[0] = MeshLab.OpenMesh6(_lab.Hosts[0]);
                break;
        }

        Assert.That(CountFlows(ProtocolType.Tcp, 8080), Is.Zero);
    }

    [Test]
    public async Task Datagrams_leave_a_drained_backend_at_once()
    {
        PortBackend backend = MeshLab.Backend with { TargetPort = 53 };
        _lab.Net.ServeUdp(_lab.Task, 53, "task");
        Set(Port(ProtocolType.Udp, 5300, backend, At(20, weight: 0)));
        await TestNet.AskUdp(_lab.Net["stranger"], MeshLab.AddressOf(1, ipv6: false), 5300);
        Assert.That(CountFlows(ProtocolType.Udp, 5300), Is.EqualTo(1));
        Set(Port(ProtocolType.Udp, 5300, backend with { Weight = 0 }, At(20)));
        Assert.That(CountFlows(ProtocolType.Udp, 5300), Is.Zero);
    }

    private static PortBackend At(int host, int weight = 1) => new(IPAddress.Parse($"10.0.0.{host}"), 80, weight) { AcceptsIPv6 = true };

    private static PublishedPort Port(ProtocolType protocol, int number, params PortBackend[] backends) =>
        new(protocol, (ushort)number, backends) { IsOnIngress = true };

    private void Set(params PublishedPort[] ports)
    {
        _mesh.SetPorts(ports);
        Assert.That(Mesh6.SetPorts(ports), Is.Empty);
    }

    private int CountFlows(ProtocolType protocol, int port)
    {
        using ConntrackSocket conntrack = ConntrackSocket.Open(_lab.Hosts[0].Namespace);
        return conntrack.GetFlows(new ConntrackFilter { Protocol = (byte)protocol }).Count(flow => flow.Original.DestinationPort == port);
    }
}
