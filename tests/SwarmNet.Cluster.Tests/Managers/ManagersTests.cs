using System.Diagnostics;

namespace SwarmNet.Cluster.Tests;

/// <summary>The life of a swarm with several managers, as a user plays it.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class ManagersTests
{
    private const string NoLeader =
        "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of the managers are online.";

    private const string WhatToDo = "This manager cannot reach 2 of the 3: ";

    private const string Worker =
        "Error response from daemon: This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager.\n";

    private static readonly string[] _managers = ["node1", "node2", "node3"];

    /// <summary>Three managers and a worker: roles change, two are lost for good, the last one begins anew.</summary>
    [Test]
    public async Task Three_managers_from_init_to_force_new_cluster()
    {
        var lab = await LabHarness.UpAsync(4, "managers");
        await using (lab)
        {
            await StepAsync(JoinAsync, lab);
            await StepAsync(PromoteAndDemoteAsync, lab);
            await StepAsync(TheLeaderStepsDownAsync, lab);
            await StepAsync(BackUpAsync, lab);
            await StepAsync(LoseTwoAndBeginAnewAsync, lab);
        }

        lab.AssertNothingLeft();
    }

    [Test]
    [Category("Long")]
    public async Task Every_command_works_on_a_follower_and_without_a_quorum_says_what_is_wrong()
    {
        await using var lab = await LabHarness.SwarmAsync(4, "follow", managers: 3);
        await AllAreReadyAsync(lab, "node2");
        await StepAsync(ListsAreTheSameAsync, lab);
        await StepAsync(ServicesLiveOnFollowersAsync, lab);
        await StepAsync(TokensAndNodesAsync, lab);
        await StepAsync(TheStockClientAsync, lab);
        await StepAsync(QuorumIsLostAndFoundAsync, lab);
    }

    private static async Task StepAsync(Func<LabHarness, Task> step, LabHarness lab)
    {
        var clock = Stopwatch.StartNew();
        await step(lab);
        TestContext.Out.WriteLine($"{clock.Elapsed.TotalSeconds,5:F1} s {step.Method.Name}");
    }

    /// <summary>Any manager may lead, because a busy machine causes elections. The steps use two managers, so one is a follower.</summary>
    private static Task AllAreReadyAsync(LabHarness lab, string manager) => LabHarness.UntilAsync(
        async () => (await lab.NodesAsync(manager)).Select(line => line.Split(' ', 2)[^1]).Order(StringComparer.Ordinal).ToList()
            is ["Ready", "Ready Leader", "Ready Reachable", "Ready Reachable"],
        $"{manager} shows a leader, two followers and a worker", state: async () => string.Join(", ", await lab.NodesAsync(manager)));

    private static async Task JoinAsync(LabHarness lab)
    {
        (await lab.SwarmAsync("node1", "init", "--advertise-addr", "10.77.0.11")).Ok();
        var manager = (await lab.SwarmAsync("node1", "join-token", "-q", "manager")).Ok().Text;
        var worker = (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text;
        await lab.JoinAsync("node2", manager, "10.77.0.11:2377", "manager");
        await lab.JoinAsync("node3", manager, "10.77.0.11:2377", "manager");
        await lab.JoinAsync("node4", worker, "10.77.0.12:2377", "worker");
        foreach (var node in _managers)
        {
            await AllAreReadyAsync(lab, node);
        }

        foreach (var node in _managers.Append("node4"))
        {
            await lab.ImportAsync(node);
        }

        await lab.ServeAsync("node2", "web", "4/4", "--replicas", "4", "busybox", "sleep", "1d");
        await lab.ReplicasAsync("web", "4/4", manager: "node3");
    }

    private static async Task PromoteAndDemoteAsync(LabHarness lab)
    {
        // Somebody has its port: it says so, and becomes a manager once the port is free.
        var other = (await lab.OnAsync("node4", "sh", "-c", "busybox httpd -f -p 2377 -h /mnt >/dev/null 2>&1 & echo $!")).Ok().Text;
        await LabHarness.UntilAsync(async () => (await lab.OnAsync("node4", "curl", "-s", "http://127.0.0.1:2377/")).ExitCode == 0, "the other process listens");
        Assert.That((await lab.SwarmAsync("node1", "node", "promote", "node4")).Ok().Text, Is.EqualTo("Node node4 promoted to a manager in the swarm."));
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node4", "info", "--format", "{{.Swarm.ControlAvailable}} {{.Swarm.Error}}")).Text
                == "false The manager of this node cannot be started, and is tried again: The manager cannot listen on [::]:2377: address already in use. End the process that listens there.",
            "node4 says why it is no manager");
        (await lab.OnAsync("node4", "kill", other)).Ok();
        await LabHarness.UntilAsync(async () => (await lab.NodesAsync("node4")).Contains("node4 Ready Reachable"), "node4 is a manager");
        Assert.That((await lab.SwarmAsync("node4", "info", "--format", "{{.Swarm.ControlAvailable}} {{.Swarm.Managers}}")).Ok().Text, Is.EqualTo("true 4"));
        var refused = await lab.SwarmAsync("node2", "node", "rm", "--force", "node4");
        Assert.That((refused.ExitCode, refused.Error), Is.EqualTo((1, $"Error response from daemon: rpc error: code = FailedPrecondition desc = node {await IdAsync(lab, "node4")} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal\n")));
        var leaving = await lab.SwarmAsync("node4", "leave");
        Assert.That((leaving.ExitCode, leaving.Error), Is.EqualTo((1, "Error response from daemon: You are attempting to leave the swarm on a node that is participating as a manager. The only way to restore a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this message.\n")));

        Assert.That((await lab.SwarmAsync("node4", "node", "demote", "node4")).Ok().Text, Is.EqualTo("Manager node4 demoted in the swarm."));
        await LabHarness.UntilAsync(async () => (await lab.NodesAsync("node1")).Contains("node4 Ready"), "node4 is a worker");
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node4", "node", "ls")).Error == Worker, "node4 says so");
        await lab.ReplicasAsync("web", "4/4");
    }

    private static async Task TheLeaderStepsDownAsync(LabHarness lab)
    {
        var leader = await lab.LeaderAsync(_managers);
        (await lab.SwarmAsync(leader, "node", "demote", leader)).Ok();
        var others = _managers.Where(node => node != leader).ToArray();
        await LabHarness.UntilAsync(
            async () =>
            {
                var nodes = await lab.NodesAsync(others[0]);
                return nodes.Contains($"{leader} Ready") && nodes.Count(line => line.EndsWith(" Leader", StringComparison.Ordinal)) == 1;
            },
            $"another leads, {leader} is a worker");
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync(others[1], "node", "promote", leader)).ExitCode == 0, $"{leader} can be promoted again");
        await LabHarness.UntilAsync(async () => (await lab.NodesAsync(leader)).Contains($"{leader} Ready Reachable"), $"{leader} is a manager again");
    }

    private static async Task BackUpAsync(LabHarness lab)
    {
        var file = Path.Combine(lab.Folder, "backup");
        (await lab.SwarmAsync("node3", "backup", file)).Ok();
        Assert.That(new FileInfo(file).Length, Is.GreaterThan(1000), "a backup from whichever manager");
    }

    private static async Task LoseTwoAndBeginAnewAsync(LabHarness lab)
    {
        var id = await IdAsync(lab, "node2");
        var services = (await lab.SwarmAsync("node2", "service", "ls", "-q")).Ok().Lines;
        await lab.KillAsync("node1");
        await lab.KillAsync("node3");
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node2", "service", "ls")).Error.Contains(NoLeader, StringComparison.Ordinal), "node2 says what is wrong");

        var init = await lab.SwarmAsync("node2", 120, "init", "--force-new-cluster", "--advertise-addr", "10.77.0.12");
        Assert.That(init.Ok().Text, Does.StartWith($"Swarm initialized: current node ({id}) is now a manager."));
        await LabHarness.UntilAsync(
            async () => await lab.NodesAsync("node2") is ["node1 Down" or "node1 Unknown", "node2 Ready Leader", "node3 Down" or "node3 Unknown", "node4 Ready"],
            "node2 is the only manager");
        Assert.That((await lab.SwarmAsync("node2", "service", "ls", "-q")).Ok().Lines, Is.EquivalentTo(services), "services are kept");
        (await lab.SwarmAsync("node2", "service", "create", "--detach", "--name", "anew", "--no-resolve-image", "busybox", "sleep", "1d")).Ok();
        await lab.ReplicasAsync("web", "4/4", manager: "node2");
        await lab.ReplicasAsync("anew", "1/1", manager: "node2");

        // One who was a manager of the old cluster is not one of the new.
        await lab.StartAsync("node1");
        await LabHarness.UntilAsync(async () => (await lab.NodesAsync("node2")).Contains("node1 Ready"), "node1 is a worker now");
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node1", "node", "ls")).Error == Worker, "node1 says so");
    }

    private static async Task ListsAreTheSameAsync(LabHarness lab)
    {
        foreach (var command in new[] { "node ls -q", "service ls", "network ls --filter scope=swarm", "ca", "join-token worker -q", "join-token manager -q" })
        {
            var byLeader = (await lab.SwarmAsync("node1", command.Split(' '))).Ok().Text;
            Assert.That((await lab.SwarmAsync("node2", command.Split(' '))).Ok().Text, Is.EqualTo(byLeader), command);
        }

        Assert.That(
            (await lab.SwarmAsync("node3", "info", "--format", "{{.Swarm.ControlAvailable}} {{.Swarm.Nodes}} {{.Swarm.Managers}} {{len .Swarm.RemoteManagers}} {{.Swarm.Error}}")).Ok().Text,
            Is.EqualTo("true 4 3 3 "));
        var follower = await lab.LeaderAsync(_managers) == "node3" ? "node2" : "node3";
        Assert.That((await lab.SwarmAsync(follower, "node", "inspect", "self", "--pretty")).Ok().Text, Does.Contain(" Raft Status:\t\tReachable\n Leader:\t\tNo\n"));
    }

    private static async Task ServicesLiveOnFollowersAsync(LabHarness lab)
    {
        (await lab.SwarmAsync("node2", "network", "create", "-d", "overlay", "demo")).Ok();
        (await CommandResult.RunAsync(LabHarness.Binary, ["-H", "unix://" + lab.Socket("node3"), "config", "create", "motd", "-"], input: "hello")).Ok();
        (await CommandResult.RunAsync(LabHarness.Binary, ["-H", "unix://" + lab.Socket("node2"), "secret", "create", "key", "-"], input: "hush")).Ok();
        (await lab.SwarmAsync(
            "node2", 120, "service", "create", "--name", "web", "--replicas", "4", "--network", "demo", "--secret", "key", "--config", "motd", "--no-resolve-image",
            "busybox", "sh", "-c", "cat /run/secrets/key /motd; echo; exec sleep 1d")).Ok();
        Assert.That((await lab.SwarmAsync("node3", "service", "ls", "--format", "{{.Name}} {{.Replicas}}")).Ok().Text, Is.EqualTo("web 4/4"), "a follower knows what another one's client was told");

        // Logs come from the agents through the leader; a line may be on its way yet.
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node3", "service", "logs", "--raw", "web")).Lines is { Length: 4 } lines && lines.All(line => line == "hushhello"), "logs of all tasks");
        (await lab.SwarmAsync("node3", "service", "update", "--env-add", "A=1", "--update-parallelism", "0", "web")).Ok();
        (await lab.SwarmAsync("node2", "service", "scale", "--detach", "web=2")).Ok();
        Assert.That((await lab.SwarmAsync("node3", "service", "inspect", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Env}} {{.Spec.Mode.Replicated.Replicas}}", "web")).Ok().Text, Is.EqualTo("[A=1] 2"));
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node2", "service", "ps", "--filter", "desired-state=running", "--format", "{{.CurrentState}}", "web")).Lines is { Length: 2 } states
                && states.All(state => state.StartsWith("Running", StringComparison.Ordinal)),
            "two tasks run");
        (await lab.SwarmAsync("node3", "service", "rollback", "--detach", "web")).Ok();
        var taken = await lab.SwarmAsync("node3", "service", "create", "--detach", "--name", "web", "--no-resolve-image", "busybox");
        Assert.That((taken.ExitCode, taken.Error), Is.EqualTo((1, "Error response from daemon: rpc error: code = AlreadyExists desc = name conflicts with an existing object: service web already exists\n")));
    }

    private static async Task TokensAndNodesAsync(LabHarness lab)
    {
        Assert.That((await lab.SwarmAsync("node3", "join-token", "manager")).Ok().Text, Does.Match("swarm join --token SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25} 10\\.77\\.0\\.13:2377"));
        var rotated = (await lab.SwarmAsync("node2", "join-token", "--rotate", "-q", "worker")).Ok().Text;
        Assert.That((await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text, Is.EqualTo(rotated));

        (await lab.SwarmAsync("node3", "node", "update", "--label-add", "zone=a", "node4")).Ok();
        Assert.That((await lab.SwarmAsync("node2", "node", "inspect", "--format", "{{.Spec.Labels}}", "node4")).Ok().Text, Is.EqualTo("map[zone:a]"));
        (await lab.SwarmAsync("node4", "leave")).Ok();
        await LabHarness.UntilAsync(async () => (await lab.NodesAsync("node2")).Contains("node4 Down"), "node4 has left");
        (await lab.SwarmAsync("node3", "node", "rm", "node4")).Ok();
        await lab.JoinAsync("node4", rotated, "10.77.0.13:2377", "worker");
        await LabHarness.UntilAsync(async () => (await lab.NodesAsync("node2")).Contains("node4 Ready"), "node4 is in again");
        (await lab.SwarmAsync("node2", "update", "--task-history-limit", "3")).Ok();
        Assert.That((await lab.SwarmAsync("node1", "info", "--format", "{{.Swarm.Cluster.Spec.Orchestration.TaskHistoryRetentionLimit}}")).Ok().Text, Is.EqualTo("3"));
    }

    private static async Task TheStockClientAsync(LabHarness lab)
    {
        await AllAreReadyAsync(lab, "node2");
        var leader = await lab.LeaderAsync("node2");
        Assert.That(
            (await lab.DockerAsync("node2", "node", "ls", "--format", "{{.Hostname}} {{.ManagerStatus}}")).Ok().Lines.Select(line => line.TrimEnd()),
            Is.EqualTo(_managers.Select(node => node == leader ? $"{node} Leader" : $"{node} Reachable").Append("node4")));
        var create = (await lab.DockerAsync("node2", "service", "create", "--name", "stock", "--replicas", "2", "busybox", "sh", "-c", "echo from $HOSTNAME; exec sleep 1d")).Ok();
        Assert.That(create.Output, Does.Contain("converged"), "the client's own verification");
        await LabHarness.UntilAsync(
            async () => (await lab.DockerAsync("node3", "service", "logs", "--raw", "stock")).Lines is { Length: 2 } lines && lines.All(line => line.StartsWith("from ", StringComparison.Ordinal)),
            "logs of both tasks");
        Assert.That((await lab.DockerAsync("node3", "service", "scale", "stock=1")).Ok().Output, Does.Contain("converged"));
        Assert.That((await lab.DockerAsync("node2", "swarm", "join-token", "worker")).Ok().Text, Does.Contain("10.77.0.12:2377"));
        (await lab.DockerAsync("node3", "service", "rm", "stock", "web")).Ok();
        (await lab.DockerAsync("node3", "network", "create", "-d", "overlay", "--label", "old", "unused")).Ok();
        (await lab.DockerAsync("node3", "network", "create", "--label", "old", "mine")).Ok();
        Assert.That((await lab.DockerAsync("node1", "network", "ls", "-q", "--filter", "name=mine")).Ok().Text, Is.Empty, "a network of one host is on the one that was asked, whoever leads");
        Assert.That((await lab.DockerAsync("node3", "network", "prune", "-f", "--filter", "label=old")).Ok().Lines.Where(line => line.Length > 0), Is.EquivalentTo(new[] { "Deleted Networks:", "mine", "unused" }));
        Assert.That((await lab.DockerAsync("node1", "service", "ls", "-q")).Ok().Lines, Is.Empty);
    }

    private static async Task QuorumIsLostAndFoundAsync(LabHarness lab)
    {
        await lab.ServeAsync("node2", "stays", "4/4", "--mode", "global", "busybox", "sleep", "1d");
        var running = (await lab.SwarmAsync("node2", "ps", "-q", "--filter", "name=^stays")).Ok().Lines;
        await lab.KillAsync("node1");
        await lab.KillAsync("node3");
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node2", "service", "ls")).Error.Contains(NoLeader, StringComparison.Ordinal), "node2 says what is wrong");
        foreach (var command in new[] { "node ls", "service create --detach --no-resolve-image busybox", "service scale --detach stays=2", "join-token worker" })
        {
            var result = await lab.SwarmAsync("node2", command.Split(' '));
            Assert.That(result.ExitCode, Is.EqualTo(1), command);
            Assert.That(result.Error, Does.StartWith($"{(command.Contains("scale", StringComparison.Ordinal) ? "stays: " : "")}Error response from daemon: {NoLeader} {WhatToDo}"), command);
        }

        var stock = await lab.DockerAsync("node2", "node", "ls");
        Assert.That(stock.ExitCode, Is.EqualTo(1));
        Assert.That(stock.Error, Does.StartWith($"Error response from daemon: {NoLeader} {WhatToDo}"));
        Assert.That((await lab.DockerAsync("node2", "info")).Ok().Text, Does.Contain($"  Error: {NoLeader} {WhatToDo}").And.Contain("\n  Is Manager: true\n  Node Address: 10.77.0.12\n"));
        Assert.That((await lab.SwarmAsync("node2", "info")).Ok().Text, Does.Contain($"  Error: {NoLeader} {WhatToDo}"));
        var leaving = await lab.SwarmAsync("node2", "leave");
        Assert.That((leaving.ExitCode, leaving.Error), Is.EqualTo((1, "Error response from daemon: You are attempting to leave the swarm on a node that is participating as a manager. The only way to restore a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this message.\n")));
        Assert.That((await lab.SwarmAsync("node2", "ps", "-q", "--filter", "name=^stays")).Ok().Lines, Is.EqualTo(running).And.Length.EqualTo(1), "what runs goes on");

        await lab.StartAsync("node1");
        await LabHarness.UntilAsync(async () => (await lab.NodesAsync("node2")).Contains("node3 Down Unreachable"), "two of three are a quorum, and know who is missing");
        await lab.StartAsync("node3");
        await LabHarness.UntilAsync(
            async () => (await lab.NodesAsync("node3")).Count(line => line.EndsWith(" Ready Reachable", StringComparison.Ordinal)) == 2, "all are back");
        await lab.ReplicasAsync("stays", "4/4", manager: "node3");
    }

    private static async Task<string> IdAsync(LabHarness lab, string node) =>
        (await lab.SwarmAsync("node2", "node", "inspect", "--format", "{{.ID}}", node)).Ok().Text;
}
