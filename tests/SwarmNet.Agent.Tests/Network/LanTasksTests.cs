using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Networks;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Protocol;
using NetworkMessage = SwarmNet.Protocol.Network;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>Tasks on a network of the swarm with driver macvlan, for which each node has its own addresses.</summary>
[TestFixture]
[Category("Kernel")]
public sealed class LanTasksTests
{
    private static readonly LocalNetwork s_config = new()
    {
        Id = "c",
        Name = "lan-config",
        Driver = "null",
        IsConfigOnly = true,
        Subnet = "10.9.0.0/24",
        IPRange = "10.9.0.64/28",
        Options = new Dictionary<string, string> { ["parent"] = "eth0" },
    };

    private TemporaryFolder _folder = null!;
    private NetworkNamespace _host = null!;
    private HostEdge _edge = null!;

    [SetUp]
    public void Open()
    {
        _folder = new TemporaryFolder();
        File.WriteAllText(_folder["resolv.conf"], "");
        _edge = new HostEdge(new HostEdgeOptions(), NullLogger<HostEdge>.Instance);
        _host = NetworkNamespace.Create(_folder["host"]);
        using var links = Rtnetlink.Open(_host);
        links.Execute(new RtnetlinkBatch().AddLink(new BridgeSpec { Name = "eth0", Up = true }));
    }

    [TearDown]
    public async Task Close()
    {
        await _edge.DisposeAsync();
        foreach (var left in Directory.GetFiles(_folder["netns"]))
        {
            // Of a test that has failed.
            NetworkNamespace.Delete(left);
        }

        SocketHooks.Delete(Path.Combine(_folder["netns"], "bpf"));
        _host.Dispose();
        NetworkNamespace.Delete(_folder["host"]);
        _folder.Dispose();
    }

    [Test]
    public async Task Have_addresses_of_the_nodes_own_range_which_outlast_a_restart_of_the_daemon()
    {
        await using (var before = NewNetwork(s_config))
        {
            Assert.That(await JoinAsync(before, "t1"), Is.EqualTo("10.9.0.65/24"));
            Assert.That(await JoinAsync(before, "t2"), Is.EqualTo("10.9.0.66/24"));
            Assert.That(await JoinAsync(before, "t3", "10.9.0.9"), Is.EqualTo("10.9.0.9/24"));
            await before.RemoveSandboxAsync("t1", default);
        }

        await using var network = NewNetwork(s_config);
        Assert.That(await JoinAsync(network, "new"), Is.EqualTo("10.9.0.67/24"), "none of a task that is not taken up yet");
        Assert.That(await JoinAsync(network, "t2"), Is.EqualTo("10.9.0.66/24"));
        foreach (var task in new[] { "new", "t2", "t3" })
        {
            await network.RemoveSandboxAsync(task, default);
        }
    }

    [Test]
    public async Task Are_told_when_their_node_has_no_configuration_for_the_network()
    {
        await using var network = NewNetwork(s_config with { Name = "other" });
        Assert.That(() => JoinAsync(network, "t1"), Throws.TypeOf<TaskException>().With.Message.EqualTo("configuration network \"lan-config\" does not exist"));
        Assert.That(Directory.GetFiles(_folder["netns"]), Is.Empty);
    }

    [Test]
    public async Task A_bridge_keeps_its_subnet_over_a_restart_and_goes_with_its_last_task()
    {
        string first;
        await using (var before = NewNetwork(s_config))
        {
            first = await JoinBridgeAsync(before, "t1", "one");
        }

        await using var network = NewNetwork(s_config);
        var (other, second) = (await JoinBridgeAsync(network, "t3", "two"), await JoinBridgeAsync(network, "t2", "one"));
        Assert.That(second, Is.EqualTo(first.Replace(".2/", ".3/", StringComparison.Ordinal)).And.Not.EqualTo(first));
        Assert.That(other, Does.Contain(".2/").And.Not.EqualTo(first));
        Assert.That(await JoinBridgeAsync(network, "t1", "one"), Is.EqualTo(first));
        foreach (var task in new[] { "t1", "t2", "t3" })
        {
            await network.RemoveSandboxAsync(task, default);
        }

        Assert.That(Directory.GetFiles(_folder["netns"]), Is.Empty);
    }

    private async Task<string> JoinBridgeAsync(NodeNetwork network, string id, string name)
    {
        var bridge = new NetworkMessage
        {
            Id = name,
            Spec = new() { Annotations = new() { Name = name }, Internal = true },
            DriverState = new() { Name = "bridge" },
        };
        var task = new SwarmTask { Id = id, Spec = new() { Container = new() }, Networks = { new NetworkAttachment { Network = bridge } } };
        var sandbox = await _host.RunApartAsync(() => network.CreateSandboxAsync(task, "container", default).GetAwaiter().GetResult());
        return sandbox.OwnAddresses[name];
    }

    private async Task<string> JoinAsync(NodeNetwork network, string id, params string[] addresses)
    {
        var lan = new NetworkMessage
        {
            Id = "lan",
            Spec = new NetworkSpec { Annotations = new Annotations { Name = "lan" }, Network = "lan-config" },
            DriverState = new Driver { Name = "macvlan" },
        };
        var task = new SwarmTask { Id = id, Spec = new TaskSpec { Container = new ContainerSpec() }, Networks = { new NetworkAttachment { Network = lan, Addresses = { addresses } } } };
        var sandbox = await _host.RunApartAsync(() => network.CreateSandboxAsync(task, "container", default).GetAwaiter().GetResult());
        Assert.That(sandbox.Addresses, Is.EqualTo(new[] { IPAddress.Parse(sandbox.OwnAddresses["lan"].Split('/')[0]) }), "it is nowhere else");
        return sandbox.OwnAddresses["lan"];
    }

    private NodeNetwork NewNetwork(LocalNetwork config) => new(
        new NodeNetworkOptions
        {
            NamespaceDirectory = _folder["netns"],
            MemoryDirectory = _folder["memory"],
            ResolvConfPath = _folder["resolv.conf"],
            TunnelAddress = IPAddress.Loopback,
            ReconcilePeriod = TimeSpan.FromHours(1),
            LocalNetworks = () => [config],
        },
        _edge,
        NullLogger<NodeNetwork>.Instance);
}
