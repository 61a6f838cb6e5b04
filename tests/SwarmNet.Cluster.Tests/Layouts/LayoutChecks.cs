using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NUnit.Framework.Interfaces;

namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>
/// What must work in every network layout. A fixture names a layout of <c>swarm lab up</c> and may prepare each host, for example with a
/// firewall. Its tests share one swarm and run one after the other.
/// </summary>
/// <param name="layout">The value of <c>--layout</c>.</param>
/// <param name="nodes">The number of hosts, at least 2.</param>
[Category("Kernel")]
[Category("Slow")]
public abstract class LayoutChecks(string layout, int nodes = 2)
{
    private readonly Dictionary<string, string[]> _routesBefore = [];
    private LabHarness? _lab;
    private bool _hasFailed;

    private protected LabHarness Lab => _lab!;

    private protected ProbedSwarm Swarm { get; private set; } = null!;

    private protected LayoutHost[] Hosts { get; private set; } = [];

    /// <summary>The address of the client outside.</summary>
    private protected string Outside { get; private set; } = "";

    /// <summary>What runs the containers; <see cref="LabHarness.Engine"/> when null.</summary>
    private protected virtual string? Engine => null;

    /// <summary>How many of the hosts are managers.</summary>
    private protected virtual int Managers => 1;

    /// <summary>Further flags of <c>swarm init</c>. Some layouts have public addresses, and their plain VXLAN is the subject.</summary>
    private protected virtual string[] InitFlags => ["--wireguard=false"];

    private string[] Names => [.. Hosts.Select(host => host.Name)];

    /// <summary>The first addresses of the ingress network and of the first overlay network, and those that the hosts need.</summary>
    private IEnumerable<string> Destinations => Enumerable.Range(1, 15).SelectMany(n => new[] { $"10.0.0.{n}", $"10.0.1.{n}" })
        .Concat(Hosts.Select(host => host.AdvertiseAddr)).Append(Outside);

    [OneTimeSetUp]
    public async Task StartSwarm()
    {
        // Until the end, so that a failure here prints the daemons' logs.
        _hasFailed = true;
        var purpose = GetType().Name.Replace("LayoutTests", "", StringComparison.Ordinal).ToLowerInvariant();
        _lab = await LabHarness.UpAsync(nodes, purpose[..Math.Min(purpose.Length, 13)], Engine, layout);
        Swarm = new ProbedSwarm(Lab);
        await Swarm.CompileAsync();
        Hosts = await Swarm.HostsAsync();
        var route = (await Swarm.InNetworkAsync("outside", "ip", "route", "get", Hosts[0].Address)).Ok().Text;
        Outside = Regex.Match(route, @"src (\S+)").Groups[1].Value;
        await Swarm.ServeOutsideAsync((await File.ReadAllTextAsync(Path.Combine(Lab.Folder, "node1", "etc", "resolv.conf"))).Split()[1]);
        foreach (var host in Hosts)
        {
            await VaryAsync(host);
            await PrepareHostAsync(host);
            _routesBefore[host.Name] = await RoutesAsync(host);
        }

        await Lab.InitAsync(nodes, [.. Hosts[0].Flags[2..], .. InitFlags], n => JoinFlags(Hosts[n - 1]), Hosts[0].AdvertiseAddr, Managers);
        await PrepareSwarmAsync();
        await Swarm.DeployAsync(nodes);
        if (IsOff("SWARMNET_FAST_PATH"))
        {
            Assert.That((await Lab.SwarmAsync("node1", "info", "-f", "{{.Swarm.FastPath}}")).Ok().Text, Does.StartWith("off"));
        }

        foreach (var host in Hosts)
        {
            await LabHarness.UntilAsync(
                async () => (await Swarm.InTaskAsync(host.Name, "resolve", "tasks.web")).Length == nodes, $"{host.Name} knows all tasks");
        }

        _hasFailed = false;
    }

    [TearDown]
    public void NoteFailure() => _hasFailed |= TestContext.CurrentContext.Result.Outcome.Status == TestStatus.Failed;

    [OneTimeTearDown]
    public async Task StopSwarm()
    {
        if (_lab is not null)
        {
            if (_hasFailed)
            {
                await _lab.ReportAsync();
            }

            await _lab.DisposeAsync();
        }
    }

    [Test]
    public async Task Tasks_exchange_small_and_large_payloads_over_TCP_and_UDP()
    {
        foreach (var node in Names)
        {
            var tasks = await Swarm.InTaskAsync(node, "resolve", "tasks.web");
            var replies = await Swarm.AskFromTaskAsync(node, tasks.SelectMany(task => ProbedSwarm.Requests(task, ProbedSwarm.Port)));
            AssertAnswered(replies, $"from the task on {node}");
            Assert.That(replies.Select(reply => reply.Server).Distinct(), Is.EquivalentTo(Names));
            Assert.That(replies.Select(reply => reply.Client).Distinct().ToList(), Has.Count.EqualTo(1).And.SubsetOf(tasks));
        }
    }

    [Test]
    public async Task A_published_tasks_host_name_has_only_its_overlay_address()
    {
        var tasks = await Swarm.InTaskAsync("node1", "resolve", "tasks.web");
        Assert.That(await Swarm.InTaskAsync("node1", "resolve", "node1"), Has.Length.EqualTo(1).And.SubsetOf(tasks));
    }

    [Test]
    public async Task A_service_name_leads_to_its_VIP_and_the_VIP_to_every_task()
    {
        const string Format = "{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}";
        var vips = (await Lab.SwarmAsync("node1", "service", "inspect", "--format", Format, "web")).Ok();
        foreach (var node in Names)
        {
            Assert.That(await Swarm.InTaskAsync(node, "resolve", "web"), Has.Length.EqualTo(1).And.SubsetOf(vips.Text.Split(' ', '/')));
            var turns = Enumerable.Repeat($"tcp/web/{ProbedSwarm.Port}/64", LabHarness.Turns);
            var replies = await Swarm.AskFromTaskAsync(node, [.. turns, .. ProbedSwarm.Requests("web", ProbedSwarm.Port)]);
            AssertAnswered(replies, $"from the task on {node}");
            Assert.That(replies.Select(reply => reply.Server).Distinct(), Is.EquivalentTo(Names));
        }
    }

    [Test]
    public async Task The_mesh_of_every_node_reaches_every_task_and_preserves_the_client_address()
    {
        foreach (var host in Hosts)
        {
            await AssertMeshAsync(host.AdvertiseAddr);
        }
    }

    [Test]
    public async Task Tasks_reach_the_outside_and_resolve_external_names()
    {
        foreach (var host in Hosts)
        {
            var replies = await Swarm.AskFromTaskAsync(host.Name, ProbedSwarm.Requests(Outside, ProbedSwarm.Port));
            AssertAnswered(replies, $"from the task on {host.Name}");
            Assert.That(replies.Select(reply => reply.Client), Is.All.EqualTo(PublicAddressOf(host)));
            Assert.That(await Swarm.InTaskAsync(host.Name, "resolve", "outside.example"), Is.EqualTo(new[] { "192.0.2.53" }));
        }
    }

    [Test]
    public async Task The_hosts_keep_their_own_routing_and_connectivity()
    {
        foreach (var host in Hosts)
        {
            Assert.That(await RoutesAsync(host), Is.EqualTo(_routesBefore[host.Name]), $"the routes of {host.Name}");
            AssertAnswered(await Swarm.AskFromHostAsync(host.Name, ProbedSwarm.Requests(Outside, ProbedSwarm.Port)), $"from {host.Name}");
            Assert.That((await Lab.OnAsync(host.Name, "getent", "ahostsv4", "outside.example")).Text, Does.StartWith("192.0.2.53"));
        }
    }

    [Test]
    public async Task Doctor_finds_no_error_until_overlay_traffic_is_blocked()
    {
        Assert.That(await DoctorErrorsAsync(), Is.Empty);
        var last = Names[^1];
        (await Swarm.InNetworkAsync(
            last, "nft", "add table inet fault; add chain inet fault c { type filter hook input priority -500; }; "
            + "add rule inet fault c udp dport 4789 drop")).Ok();
        try
        {
            Assert.That(await DoctorErrorsAsync(), Has.Some.Contains("no overlay frames (4789/udp)").And.Some.Contains($"to {last}"));
        }
        finally
        {
            (await Swarm.InNetworkAsync(last, "nft", "delete", "table", "inet", "fault")).Ok();
        }
    }

    private protected static void AssertAnswered(IEnumerable<ProbeReply> replies, string where) =>
        Assert.That(replies.Where(reply => reply.Server is null).Select(reply => reply.ToString()).Distinct(), Is.Empty, where);

    private protected virtual string[] JoinFlags(LayoutHost host) => host.Flags;

    /// <summary>The source address that the client outside sees of a host.</summary>
    private protected virtual string PublicAddressOf(LayoutHost host) => host.AdvertiseAddr;

    /// <summary>Runs once for each host, when its daemon runs and before it enters the swarm.</summary>
    private protected virtual Task PrepareHostAsync(LayoutHost host) => Task.CompletedTask;

    /// <summary>Runs when all hosts have joined, before the service is created.</summary>
    private protected virtual Task PrepareSwarmAsync() => Task.CompletedTask;

    private static bool IsOff(string variable) => Environment.GetEnvironmentVariable(variable) == "0";

    /// <summary>Turns off the fast path and the network cards' offloads, where the environment asks for that.</summary>
    private async Task VaryAsync(LayoutHost host)
    {
        if (IsOff("SWARMNET_FAST_PATH"))
        {
            await File.WriteAllTextAsync(Path.Combine(Lab.Folder, host.Name, "etc", "daemon.json"), """{"overlay-fast-path": false}""");
            await Lab.KillAsync(host.Name);
            await Lab.StartAsync(host.Name);
        }

        if (IsOff("SWARMNET_OFFLOADS"))
        {
            (await Swarm.InNetworkAsync(host.Name, "sh", "-ec", """
                for card in $(ip -brief link | grep -o '^eth[0-9]*'); do ethtool -K $card tx off rx off; done
                ethtool -k eth0 | grep -x 'tx-checksumming: off'
                """)).Ok();
        }
    }

    /// <summary>Requests of every size from outside are answered at an address, and every task sees the client's own address.</summary>
    private protected async Task AssertMeshAsync(string address)
    {
        await Swarm.MeshReachesAsync(address, Names);

        // One kind at a time and often enough, so that the balancer gives each kind to several tasks.
        foreach (var request in ProbedSwarm.Requests(address, ProbedSwarm.PublishedPort))
        {
            var replies = await Swarm.AskFromHostAsync("outside", Enumerable.Repeat(request, 3 * nodes));
            AssertAnswered(replies, $"through the mesh at {address}");
            Assert.That(replies.Select(reply => reply.Client), Is.All.EqualTo(Outside));
        }
    }

    /// <summary>The errors that <c>swarm doctor</c> finds, as JSON. This machine's disk is not part of the layout.</summary>
    private protected async Task<string[]> DoctorErrorsAsync()
    {
        var doctor = await Lab.SwarmAsync("node1", "doctor", "--format", "json");
        Assert.That(doctor.Text, Is.Not.Empty, doctor.Error);
        var report = JsonNode.Parse(doctor.Text)!;
        Assert.That((int)report["Nodes"]!, Is.EqualTo(nodes));
        return [.. report["Findings"]!.AsArray()
            .Where(finding => (string?)finding!["Severity"] == "error" && (string?)finding["Check"] != "disk")
            .Select(finding => finding!.ToJsonString())];
    }

    /// <summary>The route that a host's own packets take to each destination, without what the kernel has cached.</summary>
    private async Task<string[]> RoutesAsync(LayoutHost host)
    {
        var script = $"for address in {string.Join(' ', Destinations)}; do echo route get $address; done | ip -force -batch -";
        var routes = await Swarm.InNetworkAsync(host.Name, "sh", "-c", script);

        // The kernel names the local table once the host has any routing rule of its own.
        return [.. routes.Ok().Lines.Where(line => !line.StartsWith(' '))
            .Select(line => line.Replace(" table local", "", StringComparison.Ordinal))];
    }
}
