using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Netlink.Route;
using SwarmNet.Protocol;
using SwarmNet.Testing;
using static Tmds.Linux.LibC;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>
/// A worker that lies to the others about its endpoints: by a published port they would lead whoever asks to their own listeners. In the guest's own namespace.
/// </summary>
[GuestFixture]
[Category("Long")]
public sealed class HostileRecordsTests
{
    private const string Node = "10.55.1.2";

    [Test]
    public async Task What_a_worker_says_of_addresses_that_no_endpoint_has_opens_nothing_and_stops_nothing()
    {
        using var folder = new TemporaryFolder();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var tables = new MemoryTables();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await network.UseTablesAsync(tables, default);
        var ingress = IngressTask("client", "10.55.1.5/24").Networks[0].Network;
        await network.ConfigureAsync(new Node { Id = "node1", Attachments = { new NetworkAttachment { Network = ingress, Addresses = { Node + "/24" } } } }, default);
        using var secret = new TcpListener(IPAddress.Any, 7001);
        secret.Start();
        await network.CreateSandboxAsync(IngressTask("client", "10.55.1.5/24"), "c1", default);
        using var client = NetworkNamespace.OpenCurrent();

        tables.SetPeers(
            "ingress",
            Peer("10.55.1.9", "0.0.0.0"), Peer("10.55.1.10", "fd00::1"), Peer("10.55.1.11", "239.1.1.1"), Peer("10.55.1.1", "192.0.2.9"),
            Peer("10.55.1.12", "192.0.2.9") with { Mac = default }, Peer("10.55.1.13", "192.0.2.9") with { Mac = MacAddress.Parse("02:42:0a:37:01:05") });
        string[] lies = ["127.0.0.1", Node, "10.55.1.1", "192.0.2.1", "::1", "fd00::1", "::ffff:127.0.0.1", "0.0.0.0"];
        tables.SetEndpoints("ingress", [.. lies.Select((address, i) => Endpoint($"e{i}", address, (ushort)(8000 + i))), Endpoint("vip", "10.55.1.9", 8100) with { VirtualIp = IPAddress.Parse("fd00::9") }]);

        // What comes after it still takes effect: a task of this node, whose port is published.
        var server = IngressTask("server", "10.55.1.6/24");
        server.ServiceId = "s1";
        server.Endpoint = new Endpoint { Ports = { new PortConfig { Protocol = PortProtocol.Tcp, TargetPort = 80, PublishedPort = 8080, PublishMode = PublishMode.Ingress } } };
        await network.CreateSandboxAsync(server, "c2", default);
        using var served = NetworkNamespace.Open(Path.Combine(folder["netns"], "task-server"));
        using var listener = Open(served);
        listener.Bind(new IPEndPoint(IPAddress.Any, 80));
        listener.Listen();
        await network.EnableServiceAsync("server", default);
        await Eventually.UntilAsync(() => ConnectsAsync(8080).GetAwaiter().GetResult(), deadline.Token);
        for (var i = 0; i < lies.Length; i++)
        {
            Assert.That(await ConnectsAsync((ushort)(8000 + i)), Is.False, lies[i]);
        }

        Assert.That((await network.ExamineAsync(repair: false, default)).Networks.Single().Remote, Is.Zero);

        async Task<bool> ConnectsAsync(ushort port)
        {
            using var socket = Open(client);
            using var patience = new CancellationTokenSource(500);
            try
            {
                await socket.ConnectAsync(IPAddress.Loopback, port, patience.Token);
                return true;
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                return false;
            }
        }
    }

    private static Socket Open(NetworkNamespace ns) => new(new SafeSocketHandle(ns.OpenSocket(AF_INET, SOCK_STREAM, 0).Release(), ownsHandle: true));

    private static PeerEntry Peer(string address, string tunnelEnd) =>
        new(IPAddress.Parse(address), 24, MacAddress.Parse("02:42:0a:37:01:99"), IPAddress.Parse(tunnelEnd)) { Key = address };

    private static NetworkEndpoint Endpoint(string id, string address, ushort port) =>
        new(id, "evil." + id, "evil", "evil", null, IPAddress.Parse(address), [new PublishedPort(6, port, 7001)], [], [], false);

    private static SwarmTask IngressTask(string id, string address)
    {
        var task = EncryptedTasks.Task(id, "ingress", isEncrypted: false);
        task.Networks[0].Network.Spec.Ingress = true;
        task.Networks[0].Addresses[0] = address;
        return task;
    }
}
