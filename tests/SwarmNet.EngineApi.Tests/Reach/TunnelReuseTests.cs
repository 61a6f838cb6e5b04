using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Reach;

/// <summary>The worker reaches its manager through a relay, which counts connections and can lose them without a word.</summary>
[CancelAfter(120_000)]
internal sealed class TunnelReuseTests
{
    [Test]
    public async Task Tunnels_reuse_connections_and_replace_dead_ones([Values] bool isReset, CancellationToken cancellationToken)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        string? detour = null;
        await using var nodes = await TwoNodes.StartAsync(otherAddressOf: manager => manager.NodeId.Length == 0 ? detour : null);
        detour = $"{listener.LocalEndpoint}";
        var (connections, dead) = (0, 0);
        ConcurrentBag<TcpClient> sockets = [];
        _ = RelayAsync();
        try
        {
            for (var request = 0; request < 20; request++)
            {
                await PingAsync();
            }

            dead = connections;
            await PingAsync();
            Assert.That(dead, Is.InRange(1, 10));
            Assert.That(connections, Is.GreaterThan(dead));
        }
        finally
        {
            Array.ForEach([.. sockets], socket => socket.Dispose());
        }

        async Task PingAsync()
        {
            var tunnels = nodes.Manager.Endpoint.Items.Get<NodeTunnels>()!;
            await using var tunnel = await tunnels.OpenAsync("worker", ReachLevel.All, cancellationToken);
            await tunnel.WriteAsync("GET /_ping HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray(), cancellationToken);
            Assert.That(await TwoNodes.HeadAsync(tunnel), Does.StartWith("HTTP/1.1 "));
        }

        async Task RelayAsync()
        {
            while (true)
            {
                var (worker, manager) = (await listener.AcceptTcpClientAsync(cancellationToken), new TcpClient());
                sockets.Add(worker);
                sockets.Add(manager);
                await manager.ConnectAsync(IPEndPoint.Parse(nodes.Manager.Address), cancellationToken);
                _ = ForwardAsync(worker, manager, ++connections);
                _ = manager.GetStream().CopyToAsync(worker.GetStream(), cancellationToken);
            }
        }

        async Task ForwardAsync(TcpClient worker, TcpClient manager, int number)
        {
            var buffer = new byte[16 << 10];
            while (await worker.GetStream().ReadAsync(buffer, cancellationToken) is > 0 and var count && number > dead)
            {
                await manager.GetStream().WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }

            if (isReset)
            {
                worker.Client.Close(0);
            }
        }
    }
}
