using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Networks;
using SwarmNet.Overlay;

namespace SwarmNet.Engine.Tests.Networks;

public sealed class HostPeersTests
{
    [Test]
    public async Task Name_servers_and_the_peers_of_connections_are_found()
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder["resolv.conf"], "nameserver 172.18.0.2\nnameserver fd00::53\n");
        using var listener = new TcpListener(IPAddress.Parse("127.0.0.77"), 0);
        listener.Start();
        using var client = new TcpClient(AddressFamily.InterNetwork);
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);

        Assert.That(
            HostPeers.Read(null, [folder["resolv.conf"], folder["missing"]]),
            Is.SupersetOf(new[] { IPv4Prefix.Parse("172.18.0.2/32"), IPv4Prefix.Parse("127.0.0.77/32") }));
    }
}
