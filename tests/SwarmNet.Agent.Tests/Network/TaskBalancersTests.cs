using System.Net;
using System.Net.Sockets;
using SwarmNet.Agent.Network;
using SwarmNet.Agent.Storage;
using SwarmNet.Engine.Tests;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.Route.TrafficControl;
using SwarmNet.Netlink.SockDiag;
using SwarmNet.Overlay.Balancing;
using SwarmNet.Overlay.Balancing.Sockets;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>A server and two clients on one node, of which one may change its own network. In the guest's own namespace.</summary>
[GuestFixture]
[Category("Long")]
public sealed class TaskBalancersTests
{
    private static readonly IPEndPoint _vip = new(IPAddress.Parse("10.55.1.100"), 80);
    private static readonly SwarmTask[] _tasks = [TaskOf("server", 5), TaskOf("plain", 6), TaskOf("router", 7, "CAP_NET_ADMIN")];

    private TemporaryFolder _folder = null!;
    private NodeNetwork _network = null!;
    private Socket _listener = null!;

    private string HooksFolder => Path.Combine(_folder["netns"], "bpf");

    [SetUp]
    public async Task OpenAsync()
    {
        _folder = new TemporaryFolder();
        await StartAsync(null, _tasks);
        _listener = SocketOf("server", SocketType.Stream);
        _listener.Bind(new IPEndPoint(IPAddress.Any, 80));
        _listener.Listen();
    }

    [TearDown]
    public async Task CloseAsync()
    {
        _listener?.Dispose();
        await _network.ResetAsync(default);
        await _network.DisposeAsync();
        Assert.That(HooksFolder, Does.Not.Exist);
        _folder.Dispose();
    }

    [Test]
    public async Task Each_gets_its_means_and_the_traffic_map_counts_every_flow_once()
    {
        Assert.That(TablesOf("plain"), Is.Empty);
        Assert.That(TablesOf("router"), Is.EquivalentTo(new[] { "swarmnet_balancer", "swarmnet_dns" }));
        using var datagrams = SocketOf("server", SocketType.Dgram);
        datagrams.Bind(new IPEndPoint(IPAddress.Any, 80));
        List<Socket> open = [];
        foreach (var client in new[] { "plain", "router" })
        {
            // One stays open, one is closed by each side first.
            open.AddRange(Connect(client));
            Close(Connect(client));
            Close([.. Enumerable.Reverse(Connect(client))]);
            foreach (var isConnected in new[] { true, false })
            {
                open.Add(SocketOf(client, SocketType.Dgram));
                if (isConnected)
                {
                    open[^1].Connect(_vip);
                }

                _ = isConnected ? open[^1].Send([1]) : open[^1].SendTo([1], _vip);
                EndPoint sender = _vip;
                datagrams.ReceiveFrom(new byte[1], ref sender);
                datagrams.SendTo([1], sender);
                open[^1].Receive(new byte[1]);
            }
        }

        Assert.That(
            (await _network.ReadTrafficAsync(default)).Edges.Select(edge => $"{edge.From} {edge.To} {edge.Port}/{edge.Protocol} {edge.Connections}"),
            Is.EquivalentTo(new[] { "plain server 80/tcp 3", "plain server 80/udp 2", "router server 80/tcp 3", "router server 80/udp 2" }));
        open.ForEach(socket => socket.Dispose());

        File.Delete(Path.Combine(HooksFolder, "CgroupInet4Connect"));
        Assert.That((await _network.ExamineAsync(repair: true, default)).Findings.Select(f => $"{f.Scope}: {f.Repair.Kind} {f.Repair.Difference}"), Is.EqualTo(new[] { "balancer: pin was missing" }));

        static void Close(Socket[] ends)
        {
            ends[0].Dispose();
            ends[1].Receive(new byte[1]);
            ends[1].Dispose();
        }
    }

    [Test]
    public async Task Services_are_reached_while_no_daemon_runs_and_over_changes_of_the_means()
    {
        foreach (var kind in new BalancerKind?[] { BalancerKind.NfTables, null })
        {
            await _network.DisposeAsync();
            Array.ForEach(Connect("plain"), socket => socket.Dispose());

            // The router has ended meanwhile.
            await StartAsync(kind, _tasks[..2]);
            Array.ForEach(Connect("plain"), socket => socket.Dispose());
            Assert.That((SocketHooks.Exists(HooksFolder), HasEchoFilter("ep0a370106")), Is.EqualTo((kind is null, kind is null)));
        }
    }

    [Test]
    public async Task Changes_keep_the_order_of_a_tasks_networks_and_a_repair_finds_one_that_was_missed()
    {
        var tables = new MemoryTables();
        await _network.UseTablesAsync(tables, default);
        var (both, second) = (TaskOf("both", 8), EncryptedTasks.Task("both", "second", isEncrypted: false).Networks[0]);
        (second.Network.DriverState.Options["com.docker.network.driver.overlay.vxlanid_list"], second.Addresses[0]) = ("4098", "10.55.1.18/24");
        both.Networks.Add(second);
        await _network.CreateSandboxAsync(both, both.Id, default);
        var other = new NetworkEndpoint("e1", "other.1", "other", "other", _vip.Address, IPAddress.Parse("10.55.1.9"), [], [], [], IsDisabled: false);
        Assert.That(await BackendAsync(), Is.EqualTo("10.55.1.5"));

        tables.SetEndpoints("second", other);
        Assert.That(await BackendAsync(), Is.EqualTo("10.55.1.5"), "the first network's still");
        await _network.RemoveSandboxAsync("server", default);
        Assert.That(await BackendAsync(), Is.EqualTo("10.55.1.9"));
        tables.SetEndpoints("second");
        Assert.That(await BackendAsync(), Is.EqualTo("10.55.1.100"), "no service");

        tables.SetEndpoints("second", other);
        tables.Read("second", whole: false);
        await _network.ExamineAsync(repair: true, default);
        Assert.That(await BackendAsync(), Is.EqualTo("10.55.1.9"));

        async Task<string> BackendAsync()
        {
            // Takes up what has changed.
            await _network.ListInUseAsync(default);
            using var ns = NamespaceOf("both");
            using var socket = SocketOf("both", SocketType.Dgram);
            using var sockets = SockDiagSocket.Open(ns);
            socket.Connect(_vip);
            return $"{sockets.GetSockets(ProtocolType.Udp, where: entry => entry.Remote.Port == _vip.Port).Single().Remote.Address}";
        }
    }

    [Test]
    public async Task Where_the_programs_cannot_be_put_in_place_tasks_get_nf_tables()
    {
        await _network.DisposeAsync();
        SocketHooks.Delete(HooksFolder);
        _network = EncryptedTasks.Open(_folder);
        await File.WriteAllTextAsync(HooksFolder, "no folder");
        await TakeUpAsync(_tasks);
        Array.ForEach(Connect("plain"), socket => socket.Dispose());
        Assert.That(TablesOf("plain"), Does.Contain("swarmnet_balancer").And.Contain("swarmnet_dns"));
        await _network.ResetAsync(default);
        Assert.That(await File.ReadAllTextAsync(HooksFolder), Is.EqualTo("no folder"));
        File.Delete(HooksFolder);
    }

    [Test]
    public async Task The_way_out_goes_with_the_swarm_though_the_kernel_still_has_the_namespace_of_an_ended_task()
    {
        var task = TaskOf("outgoing", 8);
        task.Networks.Clear();
        await _network.CreateSandboxAsync(task, task.Id, default);
        using var lingering = SocketOf(task.Id, SocketType.Stream);
        await _network.RemoveSandboxAsync(task.Id, default);
        using var links = Rtnetlink.Open();

        // The fast path adds its link in the background.
        Assert.That(Ours().FindAll(name => !name.StartsWith("swarm_fp", StringComparison.Ordinal)), Has.Count.EqualTo(2));
        await _network.ResetAsync(default);
        Assert.That(Ours(), Is.Empty);

        List<string> Ours() => [.. links.GetLinks().Select(link => link.Name).Where(name => name.StartsWith("sw", StringComparison.Ordinal))];
    }

    private static SwarmTask TaskOf(string name, int host, params string[] capabilities)
    {
        var task = EncryptedTasks.Task(name, "net", isEncrypted: false);
        (task.ServiceId, task.ServiceAnnotations, task.Networks[0].Addresses[0]) = (name, new Annotations { Name = name }, $"10.55.1.{host}/24");
        task.Endpoint = new Endpoint { VirtualIps = { new VirtualIP { NetworkId = "net", Addr = $"10.55.1.{95 + host}/24" } } };
        task.Spec.Container.CapabilityAdd.Add(capabilities);
        return task;
    }

    private async Task StartAsync(BalancerKind? kind, SwarmTask[] tasks)
    {
        _network = EncryptedTasks.Open(_folder, kind);
        await TakeUpAsync(tasks);
    }

    private async Task TakeUpAsync(SwarmTask[] tasks)
    {
        await _network.RemoveLeftoversAsync([.. tasks.Select(task => new StoredTask(task.Id, task, null, IsAssigned: true))], default);
        foreach (var task in tasks)
        {
            await _network.CreateSandboxAsync(task, task.Id, default);
            await _network.EnableServiceAsync(task.Id, default);
        }
    }

    /// <summary>The client's end and the server's.</summary>
    private Socket[] Connect(string client)
    {
        var socket = SocketOf(client, SocketType.Stream);
        socket.Connect(_vip);
        return [socket, _listener.Accept()];
    }

    private Socket SocketOf(string task, SocketType type)
    {
        using var ns = NamespaceOf(task);
        var socket = ns.CreateSocket(AddressFamily.InterNetwork, type);
        socket.ReceiveTimeout = 30_000;
        return socket;
    }

    private List<string> TablesOf(string task)
    {
        using var ns = NamespaceOf(task);
        using var tables = NfTablesSocket.Open(ns);
        return [.. tables.GetTables(NfFamily.Ip).Concat(tables.GetTables(NfFamily.Inet)).Select(table => table.Table.Name)];
    }

    private bool HasEchoFilter(string port)
    {
        using var ns = NetworkNamespace.Open(Path.Combine(_folder["netns"], "net-net"));
        using var links = Rtnetlink.Open(ns);
        return links.GetFilters(links.GetLink(port).Index, TcHandle.ClsactIngress)
            .Any(filter => filter is BpfFilter { Name: "swarmnet_echo" });
    }

    private NetworkNamespace NamespaceOf(string task) => NetworkNamespace.Open(Path.Combine(_folder["netns"], "task-" + task));
}
