using System.Net;
using System.Net.Sockets;
using SwarmNet.Overlay.Kernel;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// A host that has an address on the ingress overlay moves over to <see cref="RoutingMeshOptions.IsolatesIngress"/> in place.
/// </summary>
[Category("Kernel")]
public sealed class IngressMigrationTests
{
    private static readonly PublishedPort[] _ports =
        [new(ProtocolType.Tcp, 8080, [new(IPAddress.Parse("10.0.0.12"), 80)]) { IsOnIngress = true }];

    [Test]
    public async Task Open_connections_go_on_and_the_address_leaves_with_the_last_that_was_masqueraded()
    {
        using var net = new TestNet();
        net.Switch("underlay", "eth0", ("host1", "10.99.0.1/24"), ("client", "10.99.0.50/24"));
        string rulesBefore = net.Exec("host1", "ip rule");
        Socket listener;
        (Socket Client, Socket Server) outside, local;
        using (var before = new TestHost(net, 1))
        {
            listener = net.Own(TestNet.OpenSocket(before.AddTask("task", 12), SocketType.Stream));
            listener.Bind(new IPEndPoint(IPAddress.Any, 80));
            listener.Listen();
            before.Mesh.SetPorts(_ports);
            (outside, local) = (await ConnectAsync("client", "10.99.0.1"), await ConnectAsync("host1", "127.0.0.1"));
        }

        using var host = new TestHost(net, 1, isolated: true);
        host.Ingress.SetPeers([]);
        host.Mesh.SetPorts(_ports);
        Assert.That(net.Exec("host1", "ip route show table all"), Does.Not.Contain("10.0.0."));
        Assert.That(host.Mesh.Repair(), Is.Empty);
        net.Exec("task", "ip neigh flush dev eth1");
        var later = await ConnectAsync("host1", "127.0.0.1");
        await ExchangeAsync(outside, local, later);

        local.Client.Close(0);
        Assert.That(host.Mesh.Repair(), Is.Empty);
        Assert.That(net.Exec("host1", "ip -4 address"), Does.Not.Contain("10.0.0."));
        Assert.That(host.Mesh.Repair(inspectOnly: true), Is.Empty);
        await ExchangeAsync(outside, later);

        host.Mesh.Delete();
        Assert.That(net.Exec("host1", "ip rule"), Is.EqualTo(rulesBefore));
        Assert.That(net.Script("host1", "ip -4 route show table all; nft list tables"), Does.Not.Contain("169.254")
            .And.Not.Contain("ingress"));

        async Task<(Socket, Socket)> ConnectAsync(string from, string address)
        {
            using var timeout = new CancellationTokenSource(TestNet.Patience);
            Socket client = net.Own(TestNet.OpenSocket(net[from], SocketType.Stream));
            await client.ConnectAsync(IPAddress.Parse(address), 8080, timeout.Token);
            return (client, net.Own(await listener.AcceptAsync(timeout.Token)));
        }

        static async Task ExchangeAsync(params (Socket Client, Socket Server)[] connections)
        {
            foreach ((Socket client, Socket server) in connections)
            {
                await MeshLab.CarryAsync(server, client, 100_000);
                await MeshLab.CarryAsync(client, server, 100_000);
            }
        }
    }
}
