using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;
using SwarmNet.Protocol;
using SwarmNet.Testing;
using static Tmds.Linux.LibC;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>The ingress network of a node grows, and follows its peers' MTU, under running tasks. In the guest's own namespace.</summary>
[GuestFixture]
[Category("Long")]
public sealed class IngressNetworkTests
{
    private const string First = "10.55.1.0/24";

    [TestCase("10.255.0.0/16", "10.255.3.4/16", "10.255.9.9/16")]
    [TestCase("10.55.0.0/16", "10.55.3.4/16", "10.55.9.9/16")]
    public async Task Tasks_and_nodes_of_an_added_or_widened_subnet_work_with_those_of_the_first(string added, string node, string task)
    {
        string[] grown = added.StartsWith("10.55.", StringComparison.Ordinal) ? [added] : [First, added];
        using var folder = new TemporaryFolder();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var tables = new MemoryTables();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await network.UseTablesAsync(tables, default);
        await JoinAsync(network, "10.55.1.2/24", First);
        using var old = await ServeAsync(network, folder, "old", 8080, "10.55.1.7/24", First);
        Assert.That(await ClientSeenAsync(old, 8080), Is.EqualTo("10.55.1.2"));

        using var fresh = await ServeAsync(network, folder, "new", 8081, task, grown);
        Assert.That(await ClientSeenAsync(fresh, 8081), Is.EqualTo("10.55.1.2"));
        await JoinAsync(network, node, grown);
        Assert.That(await ClientSeenAsync(old, 8080), Is.EqualTo(node.Split('/')[0]));

        // An older copy of the network takes nothing away.
        using var late = await ServeAsync(network, folder, "late", 8082, "10.55.1.8/24", First);
        tables.SetPeers("ingress", Peer(task.Replace(".9/", ".10/", StringComparison.Ordinal)), Peer("10.55.1.9/24"), Peer("10.77.0.1/24"));
        await Eventually.UntilAsync(
            () => network.ExamineAsync(repair: false, default).Result.Networks.Single().Remote == 2, deadline.Token);
        Assert.That(await ClientSeenAsync(fresh, 8081), Is.EqualTo(node.Split('/')[0]));
        Assert.That((await network.ExamineAsync(repair: false, default)).Findings, Is.Empty);

        using var host = Rtnetlink.Open();
        Assert.That(host.GetAddresses().Select(entry => $"{entry.Address}"), Has.None.Match(@"^10\.2?55\."));
        Assert.That(host.GetRoutes(0).Select(route => $"{route.Destination}"), Has.None.Match(@"^10\.2?55\."));
        Assert.That(InterfaceTo(folder, "old", task.Split('/')[0]), Is.EqualTo("eth0"), "another task");
        Assert.That(InterfaceTo(folder, "old", "10.55.1.2"), Is.EqualTo("eth1"), "a real host");
    }

    [Test]
    public async Task A_new_ingress_network_replaces_the_removed_one()
    {
        using var folder = new TemporaryFolder();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await network.UseTablesAsync(new MemoryTables(), default);
        var removed = Attachment("10.56.0.2/24", ["10.56.0.0/24"]);
        removed.Network.Id = "removed";
        await network.ConfigureAsync(new Node { Attachments = { removed } }, default);

        await JoinAsync(network, "10.55.1.2/24", First);
        using var listener = await ServeAsync(network, folder, "web", 8080, "10.55.1.7/24", First);
        Assert.That(await ClientSeenAsync(listener, 8080), Is.EqualTo("10.55.1.2"));
        Assert.That((await network.ExamineAsync(repair: false, default)).Networks, Has.Count.EqualTo(1));
    }

    [Test]
    public async Task A_failure_to_join_the_ingress_network_is_reported_until_a_repair_succeeds()
    {
        using var folder = new TemporaryFolder();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await network.UseTablesAsync(new MemoryTables(), default);

        // Another program holds the VXLAN port.
        using (var holder = new UdpClient(4789))
        {
            await JoinAsync(network, "10.55.1.2/24", First);
            Assert.That((await network.ExamineAsync(repair: false, default)).Findings.Select(finding => $"{finding.Repair}"),
                Has.Some.Contains("was not joined"));
            Assert.That((await network.ExamineAsync(repair: true, default)).Findings.Where(finding => !finding.IsRepaired), Is.Not.Empty);
        }

        await network.ExamineAsync(repair: true, default);
        Assert.That((await network.ExamineAsync(repair: false, default)).Findings, Is.Empty);
        using var listener = await ServeAsync(network, folder, "web", 8080, "10.55.1.7/24", First);
        Assert.That(await ClientSeenAsync(listener, 8080), Is.EqualTo("10.55.1.2"));
    }

    [Test]
    public async Task A_small_MTU_of_a_peer_limits_a_whole_network_but_on_the_ingress_network_only_the_path_to_it()
    {
        using var folder = new TemporaryFolder();
        var tables = new MemoryTables();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await network.UseTablesAsync(tables, default);
        await JoinAsync(network, "10.55.1.2/24", First);
        var web = Published("web", 8080, "10.55.1.7/24", [First]);
        web.Networks.Add(OwnAttachment(7));
        using var listener = await ServeAsync(network, folder, web);
        using var ns = NetworkNamespace.Open(Path.Combine(folder["netns"], "task-web"));
        using var task = Rtnetlink.Open(ns);
        using var host = Rtnetlink.Open();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        foreach (var (told, shared) in new[] { (1230, 1230), (8951, 1450), (1, 480), (0, 1450) })
        {
            tables.SetPeers("ingress", Peer("10.55.1.9/24") with { Mtu = told });
            tables.SetPeers("own", Peer("10.55.2.9/24", "own") with { Mtu = told });
            await Eventually.UntilAsync(() => task.GetLink("eth1").Mtu == shared && SmallestPathMtu() == shared, deadline.Token);
            Assert.That((await network.ExamineAsync(repair: false, default)).Findings, Is.Empty);
            Assert.That((task.GetLink("eth0").Mtu, host.GetLink("swarm_ingress").Mtu), Is.EqualTo((1450, 1450)));
            Assert.That(await ClientSeenAsync(listener, 8080), Is.EqualTo("10.55.1.2"));
        }

        Assert.That(host.GetAddresses(host.GetLink("swarm_ingress").Index), Is.Empty, "not even one of IPv6");

        uint SmallestPathMtu() => task.GetRoutes(0).Select(route => route.Metrics?.MtuBytes ?? 0).Where(mtu => mtu > 0).Append(1450u).Min();
    }

    [Test]
    public async Task A_service_on_a_tasks_own_network_hides_no_real_host_by_its_ingress_address()
    {
        using var folder = new TemporaryFolder();
        await using var network = EncryptedTasks.Open(folder);
        await using var cleanup = new ResetAtEnd(network);
        await JoinAsync(network, "10.55.1.2/24", First);
        foreach (var (id, host, isOnOwn) in new[] { ("web", 5, true), ("api", 6, true), ("other", 7, false) })
        {
            var task = Published(id, (uint)(8000 + host), $"10.55.1.{host}/24", [First]);
            if (isOnOwn)
            {
                task.Networks.Add(OwnAttachment(host));
            }

            await network.CreateSandboxAsync(task, id, default);
            await network.EnableServiceAsync(id, default);
        }

        Assert.That(InterfaceTo(folder, "web", "10.55.1.6"), Is.EqualTo("eth2"), "the gateway");
        Assert.That(InterfaceTo(folder, "web", "10.55.1.7"), Is.EqualTo("eth0"));
        Assert.That(InterfaceTo(folder, "other", "10.55.1.5"), Is.EqualTo("eth0"));
    }

    private static SwarmTask Published(string id, uint port, string address, string[] subnets) => new()
    {
        Id = id,
        ServiceId = id,
        ServiceAnnotations = new Annotations { Name = id },
        Spec = new TaskSpec { Container = new ContainerSpec() },
        Networks = { Attachment(address, subnets) },
        Endpoint = new Endpoint { Ports = { new PortConfig { TargetPort = 80, PublishedPort = port, PublishMode = PublishMode.Ingress } } },
    };

    private static PeerEntry Peer(string cidr, string networkId = "ingress")
    {
        Assert.That(LocalEndpoint.TryParse(cidr, out var address, out var length));
        var key = EndpointKey.Of(1, networkId, cidr);
        return new(address, length, OverlayNetwork.MacOf(address), IPAddress.Parse("127.0.0.9")) { Key = key };
    }

    private static NetworkAttachment Attachment(string address, string[] subnets)
    {
        var network = EncryptedTasks.Task("", "ingress", isEncrypted: false).Networks[0].Network;
        (network.Spec.Ingress, network.Spec.Internal) = (true, false);
        network.Ipam.Configs.Clear();
        network.Ipam.Configs.Add(
            subnets.Select(subnet => new IPAMConfig { Subnet = subnet, Gateway = $"{Overlay.IPv4Prefix.Parse(subnet).First}" }));
        return new NetworkAttachment { Network = network, Addresses = { address } };
    }

    private static NetworkAttachment OwnAttachment(int host)
    {
        var own = Attachment($"10.55.2.{host}/24", ["10.55.2.0/24"]);
        (own.Network.Id, own.Network.Spec.Ingress) = ("own", false);
        own.Network.DriverState.Options["com.docker.network.driver.overlay.vxlanid_list"] = "4098";
        return own;
    }

    private static Task JoinAsync(NodeNetwork network, string address, params string[] subnets) =>
        network.ConfigureAsync(new Node { Attachments = { Attachment(address, subnets) } }, default);

    private static Task<Socket> ServeAsync(
        NodeNetwork network, TemporaryFolder folder, string id, uint port, string address, params string[] subnets) =>
        ServeAsync(network, folder, Published(id, port, address, subnets));

    private static async Task<Socket> ServeAsync(NodeNetwork network, TemporaryFolder folder, SwarmTask task)
    {
        await network.CreateSandboxAsync(task, task.Id, default);
        using var ns = NetworkNamespace.Open(Path.Combine(folder["netns"], "task-" + task.Id));
        var listener = new Socket(new SafeSocketHandle(ns.OpenSocket(AF_INET, SOCK_STREAM, 0).Release(), ownsHandle: true));
        listener.Bind(new IPEndPoint(IPAddress.Any, 80));
        listener.Listen();
        await network.EnableServiceAsync(task.Id, default);
        return listener;
    }

    private static async Task<string> ClientSeenAsync(Socket listener, int port)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, port, timeout.Token);
        using var accepted = await listener.AcceptAsync(timeout.Token);
        return $"{((IPEndPoint)accepted.RemoteEndPoint!).Address}";
    }

    private static string InterfaceTo(TemporaryFolder folder, string taskId, string address)
    {
        using var ns = NetworkNamespace.Open(Path.Combine(folder["netns"], "task-" + taskId));
        using var links = Rtnetlink.Open(ns);
        return links.FindLink(links.FindRoute(IPAddress.Parse(address))!.Link)!.Name;
    }
}
