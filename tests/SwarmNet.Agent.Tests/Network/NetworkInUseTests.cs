using System.Net;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Tests;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>What a node without a manager can say of the networks that its tasks use. In the guest's own namespace.</summary>
[GuestFixture]
[Category("Long")]
public sealed class NetworkInUseTests
{
    [Test]
    public async Task Networks_are_there_while_tasks_use_them_with_whom_gossip_tells_of()
    {
        using var folder = new TemporaryFolder();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        var tables = new MemoryTables();
        await network.UseTablesAsync(tables, default);
        var (other, address) = (IPAddress.Parse("192.0.2.9"), IPAddress.Parse("10.55.1.6"));
        tables.SetPeers("n1", new PeerEntry(address, 24, MacAddress.Parse("02:42:0a:37:01:06"), other) { Key = "e1" });
        tables.SetEndpoints("n1", new NetworkEndpoint("e1", "web.1.x", "web", "s1", null, address, [], [], [], IsDisabled: false));
        Assert.That(await network.ListInUseAsync(default), Is.Empty);

        await network.CreateSandboxAsync(EncryptedTasks.Task("t1", "n1", isEncrypted: false), "c1", default);
        var used = (await network.ListInUseAsync(default)).Single();
        Assert.Multiple(() =>
        {
            Assert.That((used.Network.Id, used.Network.Spec.Annotations.Name), Is.EqualTo(("n1", "secret")));
            Assert.That(used.Containers.Select(container => (container.ContainerId, container.Address)), Is.EqualTo(new[] { ("c1", "10.55.1.5/24") }));
            Assert.That(used.Nodes, Is.EqualTo(new[] { IPAddress.Loopback, other }));
            Assert.That(used.Services.Select(service => (service.Endpoint.ServiceName, service.Node)), Is.EqualTo(new[] { ("web", other) }));
        });

        await network.RemoveSandboxAsync("t1", default);
        Assert.That(await network.ListInUseAsync(default), Is.Empty);
    }
}
