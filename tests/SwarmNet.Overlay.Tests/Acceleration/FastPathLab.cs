using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>Tasks a (10.0.1.11) and b (.12) on host 1, task c (.13) on host 2, and a machine outside the network (10.99.0.50).</summary>
internal sealed class FastPathLab : IDisposable
{
    public static readonly TimeSpan LongLease = TimeSpan.FromMinutes(1);

    /// <summary>What the fast path does on a kernel with none of its optional features. Every kernel can run that.</summary>
    public static readonly FastPathFeatures OldKernel = new(HasTcx: false, DeliversToPeer: false);

    private static readonly (string Name, int Number, int Host)[] _tasks = [("a", 11, 1), ("b", 12, 1), ("c", 13, 2)];

    private readonly Dictionary<(string, bool?), PacketSocket> _packetSockets = [];

    /// <param name="lease">Of the fast paths.</param>
    /// <param name="fastHosts">How many of the two hosts have one.</param>
    /// <param name="features">Null = those of this kernel.</param>
    public FastPathLab(TimeSpan lease, int fastHosts = 2, FastPathFeatures? features = null)
    {
        try
        {
            Net.Switch("underlay", "eth0", ("host1", "10.99.0.1/24"), ("host2", "10.99.0.2/24"), ("outside", "10.99.0.50/24"));
            Hosts = [Net.Own(new TestHost(Net, 1, isolated: true)), Net.Own(new TestHost(Net, 2, isolated: true))];
            Array.ForEach(_tasks, task => Hosts[task.Host - 1].AddTask(task.Name, task.Number));
            Array.ForEach(Hosts, static host => host.Demo.SetPeers([.. _tasks.Select(static task => Peer(task.Name, task.Host))]));
            Array.ForEach(Hosts[..fastHosts], host => host.UseFastPath(lease, features));
            Array.ForEach(Hosts[fastHosts..], static host => host.UseKernelPath());
        }
        catch
        {
            Net.Dispose();
            throw;
        }
    }

    public TestNet Net { get; } = new();

    public TestHost[] Hosts { get; }

    public static IPAddress AddressOf(string task) => IPAddress.Parse($"10.0.1.{_tasks.Single(other => other.Name == task).Number}");

    public static OverlayPeer Peer(string task, int host) => new(AddressOf(task), IPAddress.Parse($"10.99.0.{host}"));

    /// <summary>Whether one datagram that is sent now arrives. Sending runs the whole path, so a short wait for none is enough.</summary>
    public static bool Arrives(Socket from, Socket to, bool expected, int length = 100)
    {
        Drain(to);
        from.SendTo(new byte[length], to.LocalEndPoint!);
        return to.Poll(expected ? TestNet.Patience : TimeSpan.FromMilliseconds(100), SelectMode.SelectRead)
            && to.Receive(new byte[65_536]) == length;
    }

    public static void Drain(Socket socket)
    {
        while (socket.Poll(0, SelectMode.SelectRead))
        {
            socket.Receive(new byte[65_536]);
        }
    }

    public Socket Udp(string ns, string? address = null, int port = 0)
    {
        Socket socket = Net.Own(TestNet.OpenSocket(Net[ns], SocketType.Dgram));
        socket.Bind(new IPEndPoint(address is null ? AddressOf(ns) : IPAddress.Parse(address), port));
        return socket;
    }

    /// <summary>The one socket of its kind on eth0 of a namespace: a capture of one direction, or with null a sender.</summary>
    public PacketSocket PacketSocket(string ns, bool? capturesOutgoing) =>
        _packetSockets.TryGetValue((ns, capturesOutgoing), out PacketSocket? open) ? open
            : _packetSockets[(ns, capturesOutgoing)] = Net.Own(capturesOutgoing is { } outgoing
                ? Acceleration.PacketSocket.Capture(Net[ns], "eth0", outgoing)
                : Acceleration.PacketSocket.Sender(Net[ns], "eth0"));

    public async Task<(Socket Client, Socket Server)> ConnectAsync(string from, string to, string? address = null)
    {
        IPAddress target = address is null ? AddressOf(to) : IPAddress.Parse(address);
        using var timeout = new CancellationTokenSource(TestNet.Patience);
        using Socket listener = Net[to].CreateSocket(target.AddressFamily, SocketType.Stream);
        listener.Bind(new IPEndPoint(target, 0));
        listener.Listen();
        Socket client = Net.Own(Net[from].CreateSocket(target.AddressFamily, SocketType.Stream));
        await client.ConnectAsync(listener.LocalEndPoint!, timeout.Token);
        return (client, Net.Own(await listener.AcceptAsync(timeout.Token)));
    }

    /// <summary>Sends data of several sizes both ways, and checks that it arrives intact.</summary>
    public static async Task ExchangeAsync((Socket Client, Socket Server) connection)
    {
        foreach (int length in new[] { 1, 1, 1398, 20_000, 1_000_000 })
        {
            await MeshLab.CarryAsync(connection.Client, connection.Server, length);
            await MeshLab.CarryAsync(connection.Server, connection.Client, length);
        }
    }

    /// <summary>Exchanges data, and checks that both hosts have carried it on the fast path once they had their leases.</summary>
    public async Task AssertFastAsync((Socket Client, Socket Server) connection)
    {
        await ExchangeAsync(connection);
        FastPathStatistics[] before = [.. Hosts.Select(static host => host.FastPath!.Statistics!)];
        await ExchangeAsync(connection);
        foreach ((FastPathStatistics then, FastPathStatistics now) in before.Zip(Hosts.Select(static host => host.FastPath!.Statistics!)))
        {
            Assert.That(now.Fast - then.Fast, Is.GreaterThan(40));
            Assert.That(now.Misses.Sum(miss => (long)(miss.Value - then.Misses[miss.Key])), Is.LessThan(8), string.Join(' ', now.Misses));
        }
    }

    /// <summary>Of host 1.</summary>
    public ulong Misses(FastPathMiss reason) => Hosts[0].FastPath!.Statistics!.Misses[reason];

    /// <summary>Gives two tasks the addresses fd00::NAME, and tells each the other's MAC address.</summary>
    public void AddIPv6(string first, string second)
    {
        foreach ((string own, string other) in new[] { (first, second), (second, first) })
        {
            Net.Script(own, $"echo 0 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6; ip address add fd00::{own}/64 dev eth0 nodad; "
                + $"ip neighbour add fd00::{other} lladdr {OverlayNetwork.MacOf(AddressOf(other))} dev eth0");
        }
    }

    /// <summary>Moves each host's tunnel end to another link, and gives eth0 the address 10.98.0.N.</summary>
    public void MoveUplinks(string link)
    {
        foreach (TestHost host in Hosts)
        {
            Net.Script(host.Name, $"ip address flush dev eth0; ip address add 10.98.0.{host.Number}/24 dev eth0; "
                + $"ip link set {link} up; ip address add {host.Ip}/24 dev {link}");
            host.FastPath?.Repair();
            Assert.That(host.FastPath?.Uplink, host.FastPath is null ? Is.Null : Is.EqualTo(link));
        }
    }

    public void Dispose() => Net.Dispose();
}
