using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Networks;
using static Tmds.Linux.LibC;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Two hosts (10.99.0.N, fd99::N) and a stranger (.50, ::50) on one segment, and a task on host 2 (10.0.0.12) that serves TCP port 80 and UDP port 53, published as 8080
/// and 5300 over both families. Nobody listens yet. Made without starting a process.
/// </summary>
internal sealed class MeshLab : IAsyncDisposable
{
    public static readonly PortBackend Backend = new(IPAddress.Parse("10.0.0.12"), 80) { AcceptsIPv6 = true };
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(20);

    public MeshLab(ReturnMemory memory = ReturnMemory.Sockets, bool isTcpOnly = false, bool usesZones = false)
    {
        try
        {
            Net.Switch("underlay", "eth0", ("host1", "10.99.0.1/24"), ("host2", "10.99.0.2/24"), ("stranger", "10.99.0.50/24"));
            foreach ((string name, string address) in new[] { ("host1", "fd99::1"), ("host2", "fd99::2"), ("stranger", "fd99::50") })
            {
                AddAddress(name, address);
            }

            Hosts = [Net.Own(new TestHost(Net, 1, isolated: true)), Net.Own(new TestHost(Net, 2, memory: memory, isolated: true))];
            Meshes6 = [.. Hosts.Select(OpenMesh6)];
            (Hosts[1].IsTcpOnly, Hosts[1].UsesZones) = (isTcpOnly, usesZones);
            Hosts[1].AddTask("task", 12);
            Array.ForEach(Hosts, static host => host.Ingress.SetPeers([Peer("10.0.0.101", 1), Peer("10.0.0.102", 2), Peer("10.0.0.12", 2)]));
        }
        catch
        {
            Net.Dispose();
            throw;
        }

        static OverlayPeer Peer(string address, int host) => new(IPAddress.Parse(address), IPAddress.Parse($"10.99.0.{host}"));
    }

    public TestNet Net { get; } = new();

    public TestHost[] Hosts { get; }

    public IPv6Mesh[] Meshes6 { get; }

    public NetworkNamespace Task => Net["task"];

    public ReturnPath Path => Hosts[1].ReturnPaths[0];

    public static string AddressOf(int number, bool ipv6) => ipv6 ? $"fd99::{number}" : $"10.99.0.{number}";

    public static string Any(bool ipv6) => ipv6 ? "::" : "0.0.0.0";

    public static IPv6Mesh OpenMesh6(TestHost host) => new(new RoutingMeshOptions { Namespace = host.Namespace, IngressInterface = TestHost.IngressInterface });

    /// <summary>Sends bytes one way, and waits until they have arrived as they were.</summary>
    public static async Task CarryAsync(Socket from, Socket to, int length = 1)
    {
        using var timeout = new CancellationTokenSource(_patience);
        byte[] sent = new byte[length];
        byte[] received = new byte[length];
        new Random(length).NextBytes(sent);
        Task sending = from.SendAsync(sent, timeout.Token).AsTask();
        await using var stream = new NetworkStream(to);
        await stream.ReadExactlyAsync(received, timeout.Token);
        await sending;
        Assert.That(received.AsSpan().SequenceEqual(sent), Is.True);
    }

    /// <summary>The next packet of a connection is refused; a late acknowledgement may have been that already.</summary>
    public static async Task AssertResetAsync(Socket client)
    {
        using var timeout = new CancellationTokenSource(_patience);
        SocketException? error = await Assert.ThrowsAsync<SocketException>(async () =>
        {
            await client.SendAsync(new byte[1], timeout.Token);
            await client.ReceiveAsync(new byte[1], timeout.Token);
        });
        Assert.That(error!.SocketErrorCode, Is.EqualTo(SocketError.ConnectionReset));
    }

    public void AddAddress(string ns, string address)
    {
        using Rtnetlink links = Rtnetlink.Open(Net[ns]);
        links.Execute(new RtnetlinkBatch().AddAddress(new AddressEntry { Link = links.GetLink("eth0").Index, Address = IPAddress.Parse(address), PrefixLength = 64, Flags = 2 })); // IFA_F_NODAD
    }

    /// <summary>Both ports, on both hosts.</summary>
    public void Publish(params PortBackend[] backends) => SetPorts(
        new PublishedPort(ProtocolType.Tcp, 8080, backends), new PublishedPort(ProtocolType.Udp, 5300, [.. backends.Select(static backend => backend with { TargetPort = 53 })]));

    public void SetPorts(params PublishedPort[] ports)
    {
        ports = [.. ports.Select(static port => port with { IsOnIngress = true })];
        for (int i = 0; i < Hosts.Length; i++)
        {
            Hosts[i].Mesh.SetPorts(ports);
            Assert.That(Meshes6[i].SetPorts(ports), Is.Empty);
        }
    }

    public Socket Open(string ns, SocketType type, bool ipv6, int protocol = 0) => Net.Own(TestNet.OpenSocket(Net[ns], type, ipv6 ? AF_INET6 : AF_INET, protocol));

    public Socket Listen(bool ipv6, int protocol = 0)
    {
        Socket listener = Open("task", SocketType.Stream, ipv6, protocol);
        listener.Bind(new IPEndPoint(IPAddress.Parse(Any(ipv6)), 80));
        listener.Listen();
        return listener;
    }

    /// <summary>Both ends of a connection of the stranger through host 1.</summary>
    public async Task<(Socket Client, Socket Server)> ConnectAsync(Socket listener, bool ipv6, int protocol = 0, int port = 8080)
    {
        using var timeout = new CancellationTokenSource(_patience);
        Socket client = Open("stranger", SocketType.Stream, ipv6, protocol);
        await client.ConnectAsync(IPAddress.Parse(AddressOf(1, ipv6)), port, timeout.Token);
        return (client, Net.Own(await listener.AcceptAsync(timeout.Token)));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IPv6Mesh mesh in Meshes6)
        {
            await mesh.DisposeAsync();
        }

        Net.Dispose();
    }
}
