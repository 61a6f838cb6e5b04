using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Overlay.Mesh;

/// <summary>The entry host's side of the ingress overlay has a smaller MTU than the client's link, and sends no ICMP.</summary>
[Category("Kernel")]
public sealed class MeshMtuTests
{
    [Test]
    public async Task TCP_passes_to_and_from_a_backend_with_a_larger_MTU()
    {
        await using var lab = new MeshLab();
        Shrink(lab, host: 0);
        (Socket client, Socket server) = await lab.ConnectAsync(lab.Listen(ipv6: false), ipv6: false);
        await MeshLab.CarryAsync(server, client, 1_000_000);
        await MeshLab.CarryAsync(client, server, 1_000_000);
    }

    [Test]
    public async Task The_first_datagram_of_any_size_passes_both_ways([Values(1300, 1472, 8000)] int length)
    {
        await using var lab = new MeshLab();
        Shrink(lab, host: 0);
        Shrink(lab, host: 1);
        lab.Hosts[1].Ingress.AttachEndpoint(lab.Task, "eth1", MeshLab.Backend.Ip);
        Socket server = lab.Open("task", SocketType.Dgram, ipv6: false), client = lab.Open("stranger", SocketType.Dgram, ipv6: false);
        server.Bind(new IPEndPoint(MeshLab.Backend.Ip, 53));
        using var timeout = new CancellationTokenSource(Kernel.TestNet.Patience);
        byte[] buffer = new byte[length];
        await client.SendToAsync(buffer, new IPEndPoint(IPAddress.Parse("10.99.0.1"), 5300), timeout.Token);
        SocketReceiveFromResult request = await server.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0), timeout.Token);
        await server.SendToAsync(buffer.AsMemory(0, request.ReceivedBytes), request.RemoteEndPoint, timeout.Token);
        Assert.That(await client.ReceiveAsync(buffer, timeout.Token), Is.EqualTo(length));
    }

    /// <summary>Host 1 is the entry host and host 2 has the task. One has a smaller MTU, and the other keeps its own.</summary>
    [TestCase(0, 1230, false)]
    [TestCase(1, 1230, false)]
    [TestCase(0, 1350, true)]
    [TestCase(1, 1350, true)]
    public async Task Packets_fit_a_path_with_one_small_end(int host, int mtu, bool ipv6)
    {
        await using var lab = new MeshLab();
        Kernel.TestHost small = lab.Hosts[host];
        small.Ingress.SetMtu(mtu);
        small.Ingress.AttachHost(small.Namespace, Kernel.TestHost.IngressInterface, small.IngressIp);
        lab.Hosts[1].Ingress.AttachEndpoint(lab.Task, "eth1", MeshLab.Backend.Ip);
        lab.Publish(MeshLab.Backend with { PathMtu = host == 1 ? mtu : 0, AcceptsIPv6 = ipv6 });
        IPAddress[] entries = [.. lab.Hosts.Select(static each => each.IngressIp)];
        lab.Path.SetEntries(entries, entries.Take(host == 0 ? 1 : 0).ToDictionary(static entry => entry, _ => mtu));

        (Socket client, Socket server) = await lab.ConnectAsync(lab.Listen(ipv6), ipv6);
        await MeshLab.CarryAsync(server, client, 200_000);
        await MeshLab.CarryAsync(client, server, 200_000);

        var any = new IPEndPoint(IPAddress.Parse(MeshLab.Any(ipv6)), 53);
        (server, client) = (lab.Open("task", SocketType.Dgram, ipv6), lab.Open("stranger", SocketType.Dgram, ipv6));
        server.Bind(any);
        using var timeout = new CancellationTokenSource(Kernel.TestNet.Patience);
        byte[] buffer = new byte[1380];

        // No router fragments IPv6, so its client must keep to the path's MTU.
        await client.SendToAsync(ipv6 ? new byte[1200] : buffer, new IPEndPoint(IPAddress.Parse(MeshLab.AddressOf(1, ipv6)), 5300));
        await server.SendToAsync(buffer, (await server.ReceiveFromAsync(buffer, any, timeout.Token)).RemoteEndPoint);
        Assert.That(await client.ReceiveAsync(buffer, timeout.Token), Is.EqualTo(buffer.Length));
        Assert.That(lab.Path.Repair().Concat(lab.Hosts[0].Mesh.Repair()).Concat(lab.Meshes6[0].Repair()), Is.Empty);
    }

    private static void Shrink(MeshLab lab, int host)
    {
        Kernel.TestHost small = lab.Hosts[host];
        lab.Publish(MeshLab.Backend with { AcceptsIPv6 = false });
        small.Ingress.SetMtu(1230);
        small.Ingress.AttachHost(small.Namespace, Kernel.TestHost.IngressInterface, small.IngressIp);
        lab.Net.Exec(small.Name, "nft \"table ip owner { chain c { type filter hook output priority 0; ip protocol icmp drop; }; }\"");
        Assert.That(small.Ingress.Inspect(), Is.Empty);
    }
}
