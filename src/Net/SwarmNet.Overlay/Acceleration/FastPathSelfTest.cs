using System.Net;
using System.Net.Sockets;
using SwarmNet.Bpf;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// Sends data between two hosts made of unpinned namespaces, one on the fast path and one on the kernel's, so that each of the programs is
/// checked against the kernel's own VXLAN code.
/// </summary>
internal sealed class FastPathSelfTest : IDisposable
{
    private const int TimeoutMilliseconds = 10_000;
    private const int MessageBytes = 8000; // several segments in one buffer
    private const int Rounds = 4;

    // RFC 2544.
    private static readonly IPAddress[] _tasks = [IPAddress.Parse("198.18.0.11"), IPAddress.Parse("198.18.0.12")];

    private readonly Stack<IDisposable> _owned = [];

    /// <summary>The addresses that <see cref="Connect"/> gives two hosts (RFC 5737).</summary>
    public static IPAddress[] Vteps { get; } = [IPAddress.Parse("192.0.2.1"), IPAddress.Parse("192.0.2.2")];

    /// <returns>The kernel's features, and null or why the fast path cannot be used.</returns>
    public static (FastPathFeatures? Features, string? WhyNot) Run()
    {
        try
        {
            var features = FastPathFeatures.Probe();
            using var test = new FastPathSelfTest();
            return (features, test.Exchange(features));
        }
        catch (Exception e) when ((e as BpfException ?? e.InnerException as BpfException) is { } refusal && LacksHelper(refusal))
        {
            return (null, "this kernel lacks BPF helpers that Linux has since 5.13");
        }
        catch (Exception e) when (e is OverlayException or NetlinkException or LinuxException or IOException or SocketException)
        {
            return (null, $"its self-test failed: {e.Message.TrimEnd('.')}");
        }

        static bool LacksHelper(BpfException e) => e.VerifierLog.Contains("invalid func unknown#", StringComparison.Ordinal);
    }

    public void Dispose()
    {
        while (_owned.TryPop(out IDisposable? owned))
        {
            owned.Dispose();
        }
    }

    private string? Exchange(FastPathFeatures features)
    {
        NetworkNamespace[] hosts = [NewNamespace(), NewNamespace()];
        NetworkNamespace[] tasks = [NewNamespace(), NewNamespace()];
        Connect(hosts);
        FastPath path = Own(FastPath.OpenUntested(
            new FastPathOptions { HostNamespace = hosts[0], LocalVtep = Vteps[0], Lease = TimeSpan.FromMinutes(1) }, features));
        OverlayNetwork[] networks = [.. hosts.Select((host, index) => Join(host, tasks[index], index))];
        networks[0].UseFastPath(path);

        Socket listener = Own(tasks[1].CreateSocket(AddressFamily.InterNetwork, SocketType.Stream));
        listener.Bind(new IPEndPoint(_tasks[1], 0));
        listener.Listen();
        Socket client = Own(tasks[0].CreateSocket(AddressFamily.InterNetwork, SocketType.Stream));
        client.SendTimeout = client.ReceiveTimeout = listener.ReceiveTimeout = TimeoutMilliseconds;
        client.Connect(listener.LocalEndPoint!);
        Socket server = Own(listener.Accept());
        server.SendTimeout = server.ReceiveTimeout = TimeoutMilliseconds;
        for (int round = 0; round < Rounds; round++)
        {
            if (!Carry(client, server) || !Carry(server, client))
            {
                return "data arrived altered in its self-test";
            }
        }

        return networks[0].FastPathCounts is { Sent: > 0, Received: > 0 } ? null : "no packet took it in its self-test";
    }

    private static bool Carry(Socket from, Socket to)
    {
        byte[] sent = new byte[MessageBytes], received = new byte[MessageBytes];
        Random.Shared.NextBytes(sent);
        from.Send(sent);
        using var stream = new NetworkStream(to);
        stream.ReadExactly(received);
        return received.AsSpan().SequenceEqual(sent);
    }

    /// <summary>Joins two namespaces by a veth pair whose ends are named eth0.</summary>
    public static void Connect(NetworkNamespace[] hosts)
    {
        using Rtnetlink first = Rtnetlink.Open(hosts[0]), second = Rtnetlink.Open(hosts[1]);

        // With the same index at both ends, the kernel would see the carrier up to a second late.
        first.Execute(new RtnetlinkBatch().AddLink(new BridgeSpec { Name = "unused" })
            .AddLink(new VethSpec { Name = "eth0", Queues = 1, Peer = new VethPeer { Name = "eth0", Namespace = hosts[1], Queues = 1 } }));
        foreach ((Rtnetlink host, IPAddress vtep) in new[] { first, second }.Zip(Vteps))
        {
            int link = host.GetLink("eth0").Index;
            host.Execute(new RtnetlinkBatch().SetUp(link).AddAddress(new AddressEntry { Link = link, Address = vtep, PrefixLength = 24 }));
        }
    }

    private OverlayNetwork Join(NetworkNamespace host, NetworkNamespace task, int index)
    {
        OverlayNetwork network = Own(OverlayNetwork.OpenUnpinned(new OverlayNetworkOptions
        {
            Id = "self-test",
            Vni = 1,
            Subnet = IPv4Prefix.Parse("198.18.0.0/24"),
            Gateway = IPAddress.Parse("198.18.0.1"),
            LocalVtep = Vteps[index],
            HostNamespace = host,
            NamespacePath = "",
        }));
        network.AttachEndpoint(task, "eth0", _tasks[index]);
        network.DeclareNoForwarding(_tasks[index]);
        network.SetPeers([new OverlayPeer(_tasks[1 - index], Vteps[1 - index])]);
        return network;
    }

    private NetworkNamespace NewNamespace() => Own(NetworkNamespace.CreateUnpinned());

    private T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Push(owned);
        return owned;
    }
}
