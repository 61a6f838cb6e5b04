using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Overlay.Acceleration;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Kernel;

/// <summary>The data plane of one of several "hosts", each a namespace at 10.99.0.N on a common segment.</summary>
internal sealed class TestHost : IDisposable
{
    public const string IngressInterface = "swarm_ingress";
    private readonly TestNet _net;
    private readonly List<ReturnPath> _returnPaths = [];
    private readonly ReturnPathMode? _mode;
    private readonly ReturnMemory _memory;

    public TestHost(
        TestNet net, int number, ReturnPathMode? mode = null, ReturnMemory memory = ReturnMemory.Sockets,
        bool isolated = false, string? ingressIp = null)
    {
        _net = net;
        _mode = mode;
        _memory = memory;
        Number = number;
        IngressIp = IPAddress.Parse(ingressIp ?? $"10.0.0.{100 + number}");
        Demo = OpenNetwork("demo", 4097, "10.0.1.0/24", "10.0.1.1");
        Ingress = OpenNetwork("ingress", 4096, "10.0.0.0/24", "10.0.0.1", isolated);
        if (isolated)
        {
            Ingress.AttachHost(Namespace, IngressInterface, IngressIp);
        }
        else
        {
            Ingress.AttachEndpoint(Namespace, IngressInterface, IngressIp);
        }

        Gateway = HostGateway.Open(new HostGatewayOptions { Namespace = Namespace });
        Mesh = RoutingMesh.Open(new RoutingMeshOptions
        {
            Namespace = Namespace,
            IngressInterface = IngressInterface,
            LocalSources = [Gateway.Subnet],
            IsolatesIngress = isolated,
        });
        if (Environment.GetEnvironmentVariable("SWARMNET_OFFLOADS") == "0")
        {
            _net.Exec(Name, "ethtool -K eth0 tx off rx off");
        }

        if (FastPathLease is { } lease)
        {
            UseFastPath(lease);
        }
    }

    /// <summary>Null unless all hosts are to use the fast path.</summary>
    public static TimeSpan? FastPathLease =>
        Environment.GetEnvironmentVariable("SWARMNET_FAST_PATH") == "1" ? TimeSpan.FromMilliseconds(100) : null;

    public bool IsTcpOnly { get; set; }

    public bool UsesZones { get; set; }

    public int Number { get; }

    public string Name => $"host{Number}";

    public NetworkNamespace Namespace => _net[Name];

    public string Ip => $"10.99.0.{Number}";

    public IPAddress IngressIp { get; }

    public OverlayNetwork Demo { get; }

    public OverlayNetwork Ingress { get; }

    public HostGateway Gateway { get; }

    public RoutingMesh Mesh { get; }

    public FastPath? FastPath { get; private set; }

    public void UseFastPath(TimeSpan lease, FastPathFeatures? features = null)
    {
        Mesh.UseFastPath(null);
        FastPath?.Dispose();
        var options = new FastPathOptions { HostNamespace = Namespace, LocalVtep = IPAddress.Parse(Ip), Lease = lease };
        FastPath = features is null ? FastPath.Open(options) : FastPath.OpenUntested(options, features);
        Demo.UseFastPath(FastPath);
        Ingress.UseFastPath(FastPath);
        Mesh.UseFastPath(FastPath);
    }

    /// <summary>Undoes <c>SWARMNET_FAST_PATH=1</c>, for a test that needs a host without the fast path.</summary>
    public void UseKernelPath()
    {
        if (FastPath is not null)
        {
            Mesh.UseFastPath(null);
            Demo.UseFastPath(null);
            Ingress.UseFastPath(null);
            FastPath.Dispose();
            FastPath = null;
        }
    }

    /// <summary>A task: 10.0.1.T on demo (eth0), 10.0.0.T on ingress (eth1), the gateway (eth2).</summary>
    public NetworkNamespace AddTask(string name, int number)
    {
        NetworkNamespace task = _net.Add(name);
        Attach(task, number);
        return task;
    }

    public void Attach(NetworkNamespace task, int number, string? ingressIp = null)
    {
        IPAddress address = IPAddress.Parse(ingressIp ?? $"10.0.0.{number}");
        Demo.AttachEndpoint(task, "eth0", IPAddress.Parse($"10.0.1.{number}"));
        Ingress.AttachEndpoint(task, "eth1", address);
        Demo.DeclareNoForwarding(IPAddress.Parse($"10.0.1.{number}"));
        Ingress.DeclareNoForwarding(address);
        Gateway.Attach(task, "eth2");
        _returnPaths.Add(ReturnPath.Open(new ReturnPathOptions
        {
            Namespace = task,
            InterfaceName = "eth1",
            Address = address,
            Subnet = Ingress.Options.Subnet,
            Ports = [new ServedPort(ProtocolType.Tcp, 8080, 80), new ServedPort(ProtocolType.Udp, 5300, 53)],
            Mode = _mode,
            Memory = _memory,
            IsTcpOnly = IsTcpOnly,
            UsesZones = UsesZones,
        }));
        _returnPaths[^1].SetEntries([.. Enumerable.Range(101, 3).Select(static host => IPAddress.Parse($"10.0.0.{host}"))]);
    }

    public IReadOnlyList<ReturnPath> ReturnPaths => _returnPaths;

    public void Dispose()
    {
        _returnPaths.ForEach(static path => path.Dispose());
        Mesh.Dispose();
        Gateway.Dispose();
        Ingress.Dispose();
        Demo.Dispose();
        FastPath?.Dispose();
    }

    public void Delete()
    {
        Mesh.Delete();
        Mesh.Dispose();
        Gateway.Delete();
        Ingress.Delete();
        Demo.Delete();
    }

    private OverlayNetwork OpenNetwork(
        string id, uint vni, string subnet, string gateway, bool isIngress = false) => OverlayNetwork.Open(new()
        {
            Id = id,
            Vni = vni,
            IsIngress = isIngress,
            Subnet = IPv4Prefix.Parse(subnet),
            Gateway = IPAddress.Parse(gateway),
            LocalVtep = IPAddress.Parse(Ip),
            NamespacePath = Path.Combine(_net.Folder, $"{Name}-{id}"),
            HostNamespace = Namespace,
        });
}
