using System.Net;
using System.Net.Sockets;
using SwarmNet.Cluster.Tests.Differential;
using SwarmNet.Cluster.Tests.Isolation;
using SwarmNet.Linux;
using SwarmNet.Manager.Peers;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Cluster.Tests.Projects.Probe;

/// <summary>
/// Connects to servers with each kind of binding, from the outside, the host and a neighbour, on bridges and in a project.
/// </summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class BindingTests
{
    private static readonly Place[] s_places =
    [
        new("mesh", 20_000), new("mesh-admin", 21_000) { IsAdmin = true },
        new("host", 22_000) { Mode = "host" }, new("host-admin", 23_000) { Mode = "host", IsAdmin = true },
        new("local", 24_000) { HostIp = "127.0.0.1" }, new("inner", 25_000) { Network = "inner" },
        new("bridge", 26_000) { IsStandalone = true, Network = "bridge" }, new("own", 27_000) { IsStandalone = true, Network = "own" },
        new("attached", 28_000) { IsStandalone = true, Network = "wide" },

        // Ports go to the first bridge by name, which is neither eth0 nor the network of the host name.
        new("two", 29_000) { IsStandalone = true, Network = "own", Second = "also" },
        new("two-default", 30_000) { IsStandalone = true, Network = "own", Second = "bridge" },
        new("mixed", 31_000) { IsStandalone = true, Network = "wide", Second = "also" },
    ];

    [Test]
    public Task Every_binding_is_reached() => AssertReachedAsync("bindings", nodes: 1, settings: null);

    [Test]
    [Category("Long")]
    public Task Other_nodes_and_each_balancer_reach_them_too([Values("nftables", "bpf")] string balancer, [Values] bool isFast) =>
        AssertReachedAsync(
            $"bind-{balancer[..3]}-{(isFast ? "fast" : "slow")}",
            nodes: 2,
            $$"""{"balancer": "{{balancer}}", "overlay-fast-path": {{(isFast ? "true" : "false")}}}""");

    [Test]
    [Category("Long")]
    [Category("Peers")]
    public async Task Compose_and_Docker_reach_every_binding()
    {
        var compose = await ComposeProgram.PathAsync();
        await using var docker = await StockEngine.StartOtherAsync(await RecentDocker.CommandAsync(), CancellationToken.None);
        await using var lab = await LabHarness.UpAsync(1, "bind-docker");
        var host = new Host(int.Parse(await File.ReadAllTextAsync($"{docker.Folder}/init.pid")), $"{docker.Folder}/run/docker.sock");
        using var project = new LabProject(lab) { DockerHost = $"unix://{host.Socket}" };
        Assert.That(await docker.OnHostAsync(ReachSurvey.Neighbours, CancellationToken.None), Is.Empty);

        // Compose publishes no port of an internal network, an overlay needs a swarm, and Docker delivers to one network only.
        Place[] places = [.. s_places.Where(place => place is { Name: not ("inner" or "attached"), Second: null })];
        await StartAsync(project, host, places, () => project.OnDockerAsync(compose, "up", "-d"));
        using var survey = new BindingSurvey();
        await ServeAsync(survey, host, places);
        Assert.That(await SettledFailuresAsync(host, places, otherNode: null), Is.Empty);
    }

    private static async Task AssertReachedAsync(string purpose, int nodes, string? settings)
    {
        await using var lab = await LabHarness.UpAsync(nodes, purpose, "own");
        foreach (var node in Enumerable.Range(1, settings is null ? 0 : nodes).Select(number => $"node{number}"))
        {
            await lab.KillAsync(node);
            await File.WriteAllTextAsync(Path.Combine(lab.Folder, node, "etc", "daemon.json"), settings);
            await lab.StartAsync(node);
        }

        using var project = new LabProject(lab);
        await DeployAsync(lab, project, nodes);
        using var survey = new BindingSurvey();
        await ServeAsync(survey, HostOf(lab), s_places);
        using var outside = nodes > 1 ? NetworkNamespace.Open(Path.Combine(lab.Folder, "switch.netns")) : null;
        Assert.That(await SettledFailuresAsync(HostOf(lab), s_places, outside), Is.Empty);

        using var plain = await HostOf(lab).OpenAsync("plain");
        using var netfilter = NfTablesSocket.Open(plain);
        Assert.That(netfilter.FindTable(new(NfFamily.Ip, "swarmnet_delivery")), Is.Null, "a server on the wildcard needs no rules");
        if (nodes > 1)
        {
            await lab.KillAsync("node1");
            await lab.StartAsync("node1");
            Assert.That(await SettledFailuresAsync(HostOf(lab), s_places, outside), Is.Empty, "after a restart of the daemon");
            Assert.That((await lab.SwarmAsync("node1", "network", "doctor")).Ok().Output, Does.Not.Contain("was missing"));
        }
    }

    private static Host HostOf(LabHarness lab) => new(lab.DaemonPid("node1"), lab.Socket("node1"));

    private static async Task DeployAsync(LabHarness lab, LabProject project, int nodes)
    {
        (await lab.OnAsync("node1", "sh", "-ec", ReachSurvey.Neighbours)).Ok();
        await lab.InitAsync(nodes);
        (await project.SwarmAsync("network", "create", "-d", "overlay", "--attachable", "wide")).Ok();
        if (nodes > 1)
        {
            (await project.SwarmAsync("node", "update", "--availability", "pause", "node2")).Ok();
        }

        await StartAsync(project, HostOf(lab), s_places, () => project.SwarmAsync("up", "--wait"));
    }

    private static async Task StartAsync(LabProject project, Host host, Place[] places, Func<Task<CommandResult>> up)
    {
        await host.DockerAsync("import", await LabHarness.ImageAsync(), "localhost/busybox");
        project.Write("compose.yaml", $$$"""
            name: shop
            x-task: &task {image: localhost/busybox, command: sleep 1d, stop_signal: SIGKILL}
            networks: {inner: {internal: true}}
            services:
              near: {<<: *task, labels: {place: near-default}}
              plain: {<<: *task, labels: {place: plain}, command: httpd -f, ports: ["8080:80"]}
            {{{string.Join('\n', places.Where(place => !place.IsStandalone).Select(place => place.Service))}}}
            """);
        (await up()).Ok();
        await host.DockerAsync("network", "create", "own");
        await host.DockerAsync("network", "create", "also");
        await Task.WhenAll(places.Where(place => place.IsStandalone).Select(async place =>
        {
            string[] run = ["run", "-d", "--network", place.Network], image = ["localhost/busybox", "sleep", "1d"];
            var id = await host.DockerAsync([.. run, "--label", $"place={place.Name}", .. place.PublishFlags, .. image]);
            await (place.Second is { } second
                ? host.DockerAsync("network", "connect", second, id)
                : host.DockerAsync([.. run, "--label", $"place=near-{place.Network}", .. image]));
        }));
    }

    private static async Task ServeAsync(BindingSurvey survey, Host host, Place[] places)
    {
        foreach (var place in places)
        {
            using var ns = await host.OpenAsync(place.Name);
            survey.Serve(ns, await host.AddressOfAsync(place.Name));
        }
    }

    /// <summary>The daemon finds a listener only after a moment.</summary>
    private static async Task<List<string>> SettledFailuresAsync(Host host, Place[] places, NetworkNamespace? otherNode)
    {
        var failures = await FailuresAsync(host, places, otherNode);
        for (var round = 0; round < 8 && failures.Count > 0; round++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            failures = await FailuresAsync(host, places, otherNode);
        }

        return failures;
    }

    /// <summary>Lines such as <c>outside > mesh HostName/Tcp</c>, for each server that is silent or sees the wrong client.</summary>
    private static async Task<List<string>> FailuresAsync(Host host, Place[] places, NetworkNamespace? otherNode)
    {
        using var own = NetworkNamespace.Open($"/proc/{host.Pid}/ns/net");
        using var outside = NetworkNamespace.Open($"/proc/{host.Pid}/root/run/netns/neighbour");
        var failures = await Task.WhenAll(places.Select(async place =>
        {
            var address = $"{await host.AddressOfAsync(place.Name)}";
            using var near = place.Network == "inner" ? null : await host.OpenAsync($"near-{place.Network}");
            (string Name, NetworkNamespace? From, string To, int Offset, string? Source)[] clients =
            [
                ("outside", place.HostIp is null ? outside : null, "192.0.2.1", place.Offset, "192.0.2.2"),
                ("other node", place is { Mode: "ingress", HostIp: null, IsStandalone: false }
                    ? otherNode : null, "10.77.0.12", place.Offset, "10.77.0.1"),
                ("host", own, "127.0.0.1", place.Offset, null),
                ("direct", place.Network is "bridge" or "own" ? own : null, address, 0, null),
                ("neighbour", near, address, 0, near is null ? null : $"{await host.AddressOfAsync($"near-{place.Network}")}"),
            ];
            return await Task.WhenAll(
                clients.Where(client => client.From is not null).SelectMany(_ => place.Servers, async (client, server) =>
            {
                var seen = await BindingSurvey.AskAsync(
                    client.From!, server.Protocol, new(IPAddress.Parse(client.To), client.Offset + server.Port));
                var line = $"{client.Name} > {place.Name} {server.Binding}/{server.Protocol}";
                return seen is null ? line : seen == (client.Source ?? seen) ? null : $"{line} sees {seen}";
            }));
        }));
        List<string> all = [.. failures.SelectMany(lines => lines).OfType<string>()];
        await TestContext.Out.WriteLineAsync($"Not reached: {string.Join(", ", all)}");
        return all;
    }

    /// <summary>A container, whose servers' ports are published at an offset.</summary>
    private sealed record Place(string Name, int Offset)
    {
        public string Mode { get; init; } = "ingress";

        public string Network { get; init; } = "default";

        /// <summary>A network to which it is connected while it runs.</summary>
        public string? Second { get; init; }

        public string? HostIp { get; init; }

        public bool IsAdmin { get; init; }

        public bool IsStandalone { get; init; }

        /// <summary>A bridge's packets keep their interface, unless the server's socket is bound to another one.</summary>
        public IEnumerable<(BindingSurvey.Binding Binding, ProtocolType Protocol, int Port)> Servers =>
            BindingSurvey.Servers.Where(server => Second is null || server.Binding != BindingSurvey.Binding.Eth0Arrival);

        public string Service =>
            $"  {Name}: {{<<: *task, labels: {{place: {Name}}}, networks: [{Network}], cap_add: [{(IsAdmin ? "NET_ADMIN" : "")}], ports: ["
            + string.Join(
                ", ", Ports.Select(port => $"{{published: {Offset + port.Number}, target: {port.Number}, protocol: {port.Protocol}, "
                + $"mode: {Mode}{(HostIp is null ? "" : $", host_ip: {HostIp}")}}}")) + "]}";

        public IEnumerable<string> PublishFlags => Ports.Select(port => $"--publish={Offset + port.Number}:{port.Number}/{port.Protocol}");

        private static IEnumerable<(int Number, string Protocol)> Ports =>
            BindingSurvey.Servers.Select(server => (server.Port, $"{server.Protocol}".ToLowerInvariant()));
    }

    /// <summary>A host, by one of its processes and its Engine API. It remembers what it has learnt of each container.</summary>
    private sealed record Host(int Pid, string Socket)
    {
        private readonly System.Collections.Concurrent.ConcurrentDictionary<string, Lazy<Task<(string Root, IPAddress Address)>>> _known =
            [];

        public async Task<string> DockerAsync(params string[] arguments) =>
            (await CommandResult.RunAsync("docker", ["-H", $"unix://{Socket}", .. arguments])).Ok().Text;

        public async Task<NetworkNamespace> OpenAsync(string place) => NetworkNamespace.Open($"{(await FindAsync(place)).Root}/ns/net");

        /// <summary>The address of its host name.</summary>
        public async Task<IPAddress> AddressOfAsync(string place) => (await FindAsync(place)).Address;

        private Task<(string Root, IPAddress Address)> FindAsync(string place) => _known.GetOrAdd(place, _ => new(async () =>
        {
            var id = await DockerAsync("ps", "-q", "--filter", $"label=place={place}");
            var words = (await DockerAsync("inspect", "-f", "{{.State.Pid}} {{.Config.Hostname}}", id)).Split(' ');
            var process = $"/proc/{Pid}/root/proc/{words[0]}";
            var line =
                File.ReadLines($"{process}/root/etc/hosts").Select(text => text.Split('\t', ' ')).First(names => names.Contains(words[1]));
            return (process, IPAddress.Parse(line[0]));
        })).Value;
    }
}
