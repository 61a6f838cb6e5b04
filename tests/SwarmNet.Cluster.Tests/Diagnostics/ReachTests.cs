namespace SwarmNet.Cluster.Tests;

/// <summary>A worker's task through a manager that does not lead, with the stock client and with ours.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class ReachTests
{
    [Test]
    public async Task A_task_on_a_worker_is_reached_through_a_follower()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "reach", managers: 2);
        await lab.ServeAsync("node1", "web", "1/1", "--constraint", "node.role==worker", "--stop-signal", "KILL", "busybox", "sh", "-c", "while echo tick; do sleep 0.5; done");
        var follower = await lab.LeaderAsync("node1") == "node1" ? "node2" : "node1";
        var task = await DockerAsync("service ps -q web");
        var container = await DockerAsync($"inspect -f '{{{{.Status.ContainerStatus.ContainerID}}}}{{{{.Status.Err}}}}' {task}");
        var name = (await DockerAsync($"inspect -f '{{{{.Name}}}}' {container}"))[1..];
        Assert.That(name, Does.StartWith($"web.1.{task}"));

        await LabHarness.UntilAsync(async () => await DockerAsync($"logs --tail 1 {task}") == "tick", "the task's log ends with a tick");
        Assert.That(await DockerAsync($"attach --no-stdin --sig-proxy=false {task} | head -1"), Is.EqualTo("tick"));
        Assert.That(await DockerAsync($"top {container[..12]}"), Does.Contain("while echo tick"));
        Assert.That(await DockerAsync($"stats --no-stream {name}"), Does.Contain(container[..12]));
        var terminal = await ShellAsync($$"""
            mkfifo keys; script -qec "stty rows 31 cols 97; docker exec -it {{task}} sh -c 'until stty size | grep 31; do sleep 0.1; done; exit 7'" /dev/null <>keys
            """);
        Assert.That((terminal.ExitCode, terminal.Output.Contains("31 97", StringComparison.Ordinal)), Is.EqualTo((7, true)), terminal.Output);
        (await ShellAsync("head -c 5000000 /dev/urandom >up && docker cp up web.1:/ && docker cp web.1:/up down && cmp up down && docker exec -i web.1 cmp /up - <up")).Ok();

        Assert.That(await SwarmAsync("service exec web -- hostname"), Is.EqualTo(container[..12]));
        Assert.That(await SwarmAsync("service stats --no-stream web"), Does.Match($"node3 +{container[..12]} +{name} .*%"));
        Assert.That(await SwarmAsync("ps --cluster"), Does.Match($"node3 +{container[..12]} .* {name}"));

        // On the managers no container has busybox: only the rollback keeps it there.
        (await lab.DockerAsync("node3", "import", "--change", "ENV a=b", await LabHarness.ImageAsync(), "spare")).Ok();
        await DockerAsync("service update -d --no-resolve-image --update-order start-first --constraint-add node.id==none --image next web");
        Assert.That(await SwarmAsync("prune --cluster --all --force"), Does.Match("node3 +image .* spare:latest .* removed").And.Not.Contain("busybox"));
        Assert.That(await SwarmAsync("images --cluster"), Does.Match("(?s)node1 +busybox.*node2 +busybox.*node3 +busybox").And.Not.Contain("spare"));

        Assert.That((await lab.SwarmAsync(follower, "update", "--reach", "some")).Error, Does.Contain("must be all, read or none"));
        await SwarmAsync("update --reach read");
        await DockerAsync("swarm update --task-history-limit 4");
        Assert.That((await ShellAsync($"docker exec {name} true")).Error, Does.Contain("swarm update --reach all"));
        Assert.That(await DockerAsync($"logs --tail 1 {name}"), Is.EqualTo("tick"));

        Task<CommandResult> ShellAsync(string script) => CommandResult.RunAsync("sh", ["-c", $"cd {lab.Folder} || exit; export DOCKER_HOST=unix://{lab.Socket(follower)}; {script}"]);
        async Task<string> DockerAsync(string command) => (await ShellAsync("docker " + command)).Ok().Text;
        async Task<string> SwarmAsync(string command) => (await lab.SwarmAsync(follower, command.Split(' '))).Ok().Text;
    }
}
