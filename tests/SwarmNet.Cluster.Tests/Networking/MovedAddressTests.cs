using SwarmNet.Cluster.Tests.Layouts;

namespace SwarmNet.Cluster.Tests;

/// <summary>Hosts whose addresses change under a swarm that serves requests.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class MovedAddressTests
{
    [Test]
    public async Task A_worker_follows_its_host_at_a_start_and_while_it_runs_and_finds_the_only_manager_after_its_move()
    {
        await using var lab = await LabHarness.UpAsync(2, "moved");
        var swarm = await DeployAsync(lab, 2, init: ["--advertise-addr", "eth0"]);

        await lab.KillAsync("node2");
        await MoveAsync(swarm, "node2", "10.77.0.112");
        await lab.StartAsync("node2");
        await ServesAsync(swarm, "10.77.0.11", "10.77.0.112");

        await MoveAsync(swarm, "node2", "10.77.0.212");
        await ServesAsync(swarm, "10.77.0.11", "10.77.0.212");

        await MoveAsync(swarm, "node1", "10.77.0.111");
        await ShowsAsync(lab, "node2", "10.77.0.111:2377", "info", "--format", "{{range .Swarm.RemoteManagers}}{{.Addr}}{{end}}");
        await ServesAsync(swarm, "10.77.0.111", "10.77.0.212");
        Assert.That((await lab.SwarmAsync("node1", "join-token", "worker")).Ok().Text, Does.Contain("10.77.0.111:2377"));
        await ShowsAsync(lab, "node1", "10.77.0.212", "node", "inspect", "--format", "{{.Status.Addr}}", "node2");
    }

    [Test]
    [Category("Long")]
    public async Task The_only_manager_is_found_after_its_fixed_address_was_replaced_by_the_configured_one()
    {
        await using var lab = await LabHarness.UpAsync(2, "movedboot");
        var swarm = await DeployAsync(lab, 2);

        // As after a reboot, the daemon remembers no members of the gossip pool: it finds the worker in its store.
        await lab.KillAsync("node1");
        File.Delete(Directory.GetFiles(Path.Combine(lab.Folder, "node1", "run"), "node.json", SearchOption.AllDirectories).Single());
        await UseDefaultAddressAsync(lab, "node1");
        await MoveAsync(swarm, "node1", "10.77.0.111");
        await lab.StartAsync("node1");
        await ShowsAsync(lab, "node2", "10.77.0.111:2377", "info", "--format", "{{range .Swarm.RemoteManagers}}{{.Addr}}{{end}}");
        await ServesAsync(swarm, "10.77.0.111", "10.77.0.12");
    }

    [Test]
    [Category("Long")]
    public async Task A_follower_and_then_the_leader_of_three_managers_move()
    {
        await using var lab = await LabHarness.UpAsync(3, "movedthree");
        var swarm = await DeployAsync(lab, 3, init: ["--advertise-addr", "eth0"], managers: 3);
        string[] addresses = ["10.77.0.11", "10.77.0.12", "10.77.0.13"];
        foreach (var isLeader in new[] { false, true })
        {
            var leader = await lab.LeaderAsync("node1", "node2");
            var node = isLeader ? leader : leader == "node3" ? "node2" : "node3";
            var address = addresses[node[^1] - '1'] = isLeader ? "10.77.0.100" : "10.77.0.200";
            await MoveAsync(swarm, node, address);
            await ShowsAsync(lab, node, $"{address}:2377 reachable", "node", "inspect", "--format",
                "{{.ManagerStatus.Addr}} {{.ManagerStatus.Reachability}}", node);
            (await lab.SwarmAsync(node, "node", "update", "--label-add", "moved=true", node)).Ok();
            await ServesAsync(swarm, addresses);
        }
    }

    [Test]
    [Category("Long")]
    public async Task A_node_whose_fixed_address_is_gone_gets_no_tasks_until_it_has_one_again()
    {
        const string Reason = "its host no longer has the address 10.77.0.12";
        await using var lab = await LabHarness.UpAsync(2, "movedfixed");
        var swarm = await DeployAsync(lab, 2, join: ["--advertise-addr", "10.77.0.12"]);

        await MoveAsync(swarm, "node2", "10.77.0.112");
        await ShowsAsync(lab, "node1", $"this node gets no tasks: {Reason}", "why", "node2");
        await ShowsAsync(lab, "node1", $"error [address] node2: this node gets no tasks: {Reason}", "doctor");
        await lab.ServeAsync("node1", "plain", "2/2", "--replicas", "2", "--stop-signal", "KILL", "busybox", "sleep", "100000");
        await LabHarness.UntilAsync(async () => (await RunningTasksAsync(lab, "node2")).Length == 0, "node2 runs nothing");
        await swarm.MeshReachesAsync("10.77.0.11", "node1");
        await ShowsAsync(lab, "node1", Reason, "why", "web");

        await MoveAsync(swarm, "node2", "10.77.0.12");
        await ServesAsync(swarm, "10.77.0.11", "10.77.0.12");

        await lab.KillAsync("node2");
        await MoveAsync(swarm, "node2", "10.77.0.112");
        await lab.StartAsync("node2");
        await ShowsAsync(lab, "node1", "swarm-default-advertise-addr", "why", "node2");
        await lab.KillAsync("node2");
        await UseDefaultAddressAsync(lab, "node2");
        await lab.StartAsync("node2");
        await ServesAsync(swarm, "10.77.0.11", "10.77.0.112");
    }

    private static async Task<ProbedSwarm> DeployAsync(
        LabHarness lab, int nodes, string[]? init = null, string[]? join = null, int managers = 1)
    {
        var swarm = new ProbedSwarm(lab);
        await Task.WhenAll(swarm.CompileAsync(), lab.InitAsync(nodes, init, _ => join ?? [], managers: managers));
        await swarm.DeployAsync(nodes);
        return swarm;
    }

    private static async Task MoveAsync(ProbedSwarm swarm, string node, string address) => (await swarm.InNetworkAsync(
        node, "sh", "-ec", $"ip -4 address flush dev eth0; ip address add {address}/24 dev eth0; ip route replace default via 10.77.0.1"))
            .Ok();

    private static Task UseDefaultAddressAsync(LabHarness lab, string node) =>
        File.WriteAllTextAsync(Path.Combine(lab.Folder, node, "etc", "daemon.json"), """{ "swarm-default-advertise-addr": "eth0" }""");

    /// <summary>The mesh at each node's address reaches the task of every node.</summary>
    private static async Task ServesAsync(ProbedSwarm swarm, params string[] addresses)
    {
        foreach (var address in addresses)
        {
            await swarm.MeshReachesAsync(address, [.. addresses.Select((_, index) => $"node{index + 1}")]);
        }
    }

    private static async Task<string[]> RunningTasksAsync(LabHarness lab, string node) =>
        (await lab.SwarmAsync(node, "ps", "-q")).Ok().Lines;

    private static Task ShowsAsync(LabHarness lab, string node, string text, params string[] command) => LabHarness.UntilAsync(
        async () => (await lab.SwarmAsync(node, command)).Text.Contains(text, StringComparison.Ordinal),
        $"swarm {command[0]} on {node} shows \"{text}\"",
        everyMs: 1000);
}
