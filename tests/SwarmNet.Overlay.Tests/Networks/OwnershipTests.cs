using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;
using static System.Net.IPAddress;

namespace SwarmNet.Overlay.Networks;

/// <summary>A caller's ordinary mistakes destroy nothing, and several objects can share a network.</summary>
[Category("Kernel")]
public sealed class OwnershipTests
{
    private static readonly IPAddress _a = Parse("10.0.1.5"), _b = Parse("10.0.1.6");
    private static readonly MacAddress _mac = MacAddress.Parse("02:00:00:00:00:07");
    private TestNet _net = null!;

    private OverlayNetworkOptions Options => new()
    {
        Id = "demo",
        Vni = 4097,
        Subnet = IPv4Prefix.Parse("10.0.1.0/24"),
        IPv6Subnet = IPNetwork.Parse("fd00:1::/64"),
        Gateway = Parse("10.0.1.1"),
        LocalVtep = Parse("10.99.0.1"),
        NamespacePath = Path.Combine(_net.Folder, "demo"),
        HostNamespace = _net["host"],
    };

    [SetUp]
    public void Build()
    {
        _net = new TestNet();
        _net.Add("host");
    }

    [TearDown]
    public void Remove() => _net.Dispose();

    [TestCase("echo data >x", "grep -q data x")]
    [TestCase("mkdir x", "test -d x")]
    [TestCase("mkdir x; mount -t tmpfs none x; touch x/data", "test -e x/data")]
    [TestCase("touch x y; mount --bind y x", "mountpoint -q x")]
    [TestCase("touch x; mount --bind /proc/self/ns/uts x", "mountpoint -q x")]
    [TestCase("mkfifo x", "test -p x")]
    [TestCase("touch y; ln -s y x", "test -L x")]
    public void What_else_is_at_the_path_stays(string make, string check)
    {
        string folder = Directory.CreateTempSubdirectory("swarmnet-path-").FullName, path = Path.Combine(folder, "x");
        try
        {
            _net.Script("host", $"cd {folder}; {make}");

            Assert.That(
                () => OverlayNetwork.Open(Options with { NamespacePath = path }),
                Throws.TypeOf<OverlayException>().With.Message.Contains("another NamespacePath"));
            Assert.That(() => OverlayNetwork.DeleteUnused(path), Throws.TypeOf<LinuxException>());
            Assert.That(() => EndpointNamespace.Delete(path), Throws.TypeOf<LinuxException>());
            Assert.That(_net.Script("host", $"cd {folder}; {check}; echo kept"), Does.Contain("kept"));
        }
        finally
        {
            MountTable.UnmountBelow(folder);
            Directory.Delete(folder, recursive: true);
        }
    }

    [Test]
    public void The_namespace_of_a_container_or_the_host_is_not_taken_for_a_network()
    {
        Open().AttachEndpoint(_net.Add("a"), "eth0", _a);
        foreach (string path in new[] { _net["a"].Path, _net["host"].Path })
        {
            Assert.That(
                () => OverlayNetwork.Open(Options with { Vni = 5, NamespacePath = path }),
                Throws.TypeOf<OverlayException>().With.Message.Contains("namespace of a host or a container"));
        }

        Assert.That(OverlayNetwork.DeleteUnused(_net["a"].Path), Is.False);
        Assert.That(_net.Exec("a", "ip link"), Does.Contain("eth0").And.Not.Contain("br0"));
    }

    [Test]
    public async Task Concurrent_first_callers_get_one_network()
    {
        const int Callers = 6;
        NetworkNamespace[] tasks = [.. Enumerable.Range(0, Callers).Select(i => _net.Add($"task{i}"))];
        using var together = new Barrier(Callers);
        await Task.WhenAll(tasks.Select((task, i) => Task.Factory.StartNew(
            () =>
            {
                together.SignalAndWait();
                OverlayNetwork.DeleteUnused(Options.NamespacePath);
                using OverlayNetwork network = OverlayNetwork.Open(Options);
                network.AttachEndpoint(task, "eth0", Parse($"10.0.1.{10 + i}"));
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));

        Assert.That(Open().Endpoints, Has.Count.EqualTo(Callers));
        _net.ServeTcp(tasks[0], 80, "first");
        Assert.That(await TestNet.AskTcp(tasks[^1], "10.0.1.10", 80), Does.StartWith("first"));
    }

    [Test]
    public async Task A_network_that_is_made_during_a_cleanup_stays()
    {
        string path = Options.NamespacePath;
        await File.WriteAllTextAsync(path, "");

        // The lock on the folder stops the cleanup after it has seen the empty file.
        var start = new ProcessStartInfo("flock", [_net.Folder, "cat"]) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using Process holder = Process.Start(start)!;
        Task<bool> cleanup;
        try
        {
            await holder.StandardInput.WriteLineAsync("locked");
            await holder.StandardOutput.ReadLineAsync();
            cleanup = Task.Factory.StartNew(
                () => OverlayNetwork.DeleteUnused(path), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            string waiter = $"-> FLOCK .*:{_net.Exec("host", $"stat -c %i {_net.Folder}").Trim()} ";
            await TestNet.Until(() => Regex.IsMatch(File.ReadAllText("/proc/locks"), waiter), TestNet.Patience, "the cleanup waits");
            File.Delete(path);
            NetworkNamespace.Create(path).Dispose();
            Open();
        }
        finally
        {
            holder.StandardInput.Close();
        }

        Assert.That(await cleanup, Is.False);
        Assert.That(_net.Exec("demo", "ip link"), Does.Contain("vxlan0"));
    }

    [Test]
    public void A_network_in_use_is_not_rebuilt_for_other_options()
    {
        OverlayNetwork first = Open();
        OverlayNetworkOptions elsewhere = Options with { Subnet = IPv4Prefix.Parse("10.0.2.0/24"), Gateway = Parse("10.0.2.1") };
        foreach (OverlayNetworkOptions other in new[] { Options with { Vni = 5 }, Options with { Mtu = 1300 }, elsewhere })
        {
            Assert.That(() => OverlayNetwork.Open(other), Throws.TypeOf<OverlayException>().With.Message.Contains("other options"));
        }

        Assert.That(OverlayNetwork.DeleteUnused(Options.NamespacePath), Is.False, "it is open");
        Assert.That(first.Inspect(), Is.Empty);
        first.AttachEndpoint(_net.Add("a"), "eth0", _a);
        first.Dispose();
        Assert.That(() => OverlayNetwork.Open(elsewhere), Throws.TypeOf<OverlayException>().With.Message.Contains("10.0.1.5 is outside"));
        Assert.That(_net.Own(OverlayNetwork.Open(Options with { Mtu = 1300 })).Endpoints, Is.EqualTo(new[] { _a }), "a restart may");
    }

    [Test]
    public void Deleting_through_an_old_object_spares_a_later_network_at_the_same_path()
    {
        OverlayNetwork old = Open();
        Open().Delete();
        Open();

        old.Delete();

        Assert.That(_net.Exec("demo", "ip link"), Does.Contain("vxlan0"));
    }

    [Test]
    public async Task An_address_in_use_stays_with_its_holder([Values("IPv4", "IPv6", "MAC", "repair")] string shared)
    {
        IPAddress address6 = Parse("fd00:1::5");
        Open().AttachEndpoint(_net.Add("a"), "eth0", _a, _mac, address6);
        OverlayNetwork network = Open();
        NetworkNamespace b = _net.Add("b");
        Action take = shared switch
        {
            "IPv4" => () => network.AttachEndpoint(b, "eth0", _a),
            "IPv6" => () => network.AttachEndpoint(b, "eth0", _b, address6: address6),
            "MAC" => () => network.AttachEndpoint(b, "eth0", _b, _mac),
            _ => () => network.RepairEndpoint(b, "eth0", _a),
        };

        Assert.That(take, Throws.TypeOf<OverlayException>().With.Message.Contains("is in use on this host"));
        network.AttachEndpoint(b, "eth0", _b);
        await AssertReachesAsync("b", "a", _a);
    }

    [Test]
    public void An_address_is_free_once_its_namespace_is_deleted_or_the_caller_replaces_endpoints([Values] bool replaces)
    {
        OverlayNetwork network = _net.Own(OverlayNetwork.Open(Options with { ReplacesEndpoints = replaces }));
        network.AttachEndpoint(_net.Add("a"), "eth0", _a);
        if (!replaces)
        {
            EndpointNamespace.Delete(_net["a"].Path);
        }

        network.AttachEndpoint(_net.Add("b"), "eth0", _a);

        Assert.That(_net.Exec("b", "ip address"), Does.Contain($"{_a}"));
    }

    [TestCase("10.0.1.1", "the gateway's address")]
    [TestCase("10.0.1.0", "the subnet's own address")]
    [TestCase("10.0.1.255", "the broadcast address")]
    public void A_reserved_address_is_refused(string address, string role) => Assert.That(
        () => Open().AttachEndpoint(_net.Add("a"), "eth0", Parse(address)), Throws.ArgumentException.With.Message.Contains(role));

    [Test]
    public void The_repair_of_a_gateway_link_takes_no_other_namespace_s_address()
    {
        HostGateway gateway = _net.Own(HostGateway.Open(new() { Namespace = _net["host"] }));
        IPAddress address = gateway.Attach(_net.Add("a"), "eth1");

        Assert.That(() => gateway.RepairAttached(_net.Add("b"), "eth1", address), Throws.TypeOf<OverlayException>());
        Assert.That(_net.Exec("a", "ip address"), Does.Contain($"{address}"));
    }

    [Test]
    public async Task Each_object_repairs_the_endpoints_of_the_other_too()
    {
        OverlayNetwork first = Open(), second = Open();
        first.AttachEndpoint(_net.Add("a"), "eth0", _a);
        second.AttachEndpoint(_net.Add("b"), "eth0", _b, _mac);

        Assert.That(first.Repair().Concat(second.Repair()), Is.Empty);
        Assert.That(first.Endpoints, Is.EqualTo(new[] { _a, _b }));
        _net.Exec("demo", "nft flush ruleset");
        Assert.That(first.Repair(), first.HasSenderGuard ? Is.Not.Empty : Is.Empty);
        await AssertReachesAsync("a", "b", _b);

        first.DetachEndpoint(_b);
        Assert.That(second.Repair(), Is.Empty);
        Assert.That(second.Endpoints, Is.EqualTo(new[] { _a }));
    }

    [Test]
    public async Task A_port_that_the_caller_has_reserved_is_published()
    {
        _net.Switch("underlay", "eth0", ("one", "10.99.0.1/24"), ("client", "10.99.0.2/24"));
        IPAddress backend = _net.Own(HostGateway.Open(new() { Namespace = _net["one"] })).Attach(_net.Add("a"), "eth0");
        _net.ServeTcp(_net["a"], 80, "backend");
        using Socket held = _net["one"].CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        held.Bind(new IPEndPoint(Any, 8080));
        held.Listen();
        using RoutingMesh mesh = RoutingMesh.Open(new() { Namespace = _net["one"], IngressInterface = "none" });
        var port = new PublishedPort(ProtocolType.Tcp, 8080, [new PortBackend(backend, 80)]);

        mesh.SetPorts([port with { IsReserved = true }]);

        Assert.That(await TestNet.AskTcp(_net["client"], "10.99.0.1", 8080), Does.StartWith("backend"));
        Assert.That(() => mesh.SetPorts([port]), Throws.TypeOf<PortConflictException>());
    }

    [Test]
    public void A_prefix_makes_peers_of_all_its_addresses_but_the_gateway()
    {
        Open().SetPeers(OverlayPeer.InPrefix(IPv4Prefix.Parse("10.0.1.0/29"), Parse("10.99.0.2")));

        Assert.That(
            _net.Exec("demo", "ip neigh show dev vxlan0"), Does.Contain("10.0.1.7 ").And.Not.Contain("10.0.1.1 ").And.Not.Contain(".8 "));
        Assert.That(() => OverlayPeer.InPrefix(IPv4Prefix.Parse("10.0.0.0/19"), _a), Throws.TypeOf<ArgumentOutOfRangeException>());
    }

    private OverlayNetwork Open() => _net.Own(OverlayNetwork.Open(Options));

    private async Task AssertReachesAsync(string from, string to, IPAddress address)
    {
        _net.ServeTcp(_net[to], 80, to);
        Assert.That(await TestNet.AskTcp(_net[from], $"{address}", 80), Does.StartWith(to));
    }
}
