namespace SwarmNet.Cluster.Tests;

/// <summary>What a host's <c>daemon.json</c> says holds on that host.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
public sealed class DaemonSettingsTests
{
    private const string DockerSocket = "/var/run/docker.sock";

    [Test]
    public async Task Limits_reach_containers_metrics_are_served_and_the_stock_client_finds_the_engine()
    {
        // Both are the own engine's alone: a Docker engine has that socket itself, and beside one the setting is refused.
        await using var lab = await LabHarness.SwarmAsync(1, "settings", engine: "own");
        await File.WriteAllTextAsync(
            Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), """{"default-ulimits": {"nofile": {"Name": "nofile", "Soft": 100, "Hard": 200}}, "metrics-addr": ":9323"}""");
        Assert.That((await lab.OnAsync("node1", "readlink", DockerSocket)).Ok().Text, Is.EqualTo(lab.Socket("node1")));
        (await lab.LabAsync(30, "stop", "node1")).Ok();
        (await lab.LabAsync(30, "start", "node1")).Ok();

        // Without a word of where the engine is.
        var root = await lab.OnAsync("node1", "env", "-u", "DOCKER_HOST", "docker", "info", "--format", "{{.DockerRootDir}}");
        Assert.That(root.Ok().Text, Is.EqualTo(Path.Combine(lab.Folder, "node1", "state")));

        await lab.ServeAsync("node1", "limits", "1/1", "--init", "busybox", "sh", "-c", "ulimit -Sn; ulimit -Hn; exec sleep 1000");
        var container = (await lab.OnAsync("node1", "swarm", "ps", "-q")).Ok().Text;
        Assert.That((await lab.OnAsync("node1", "swarm", "logs", container)).Ok().Lines, Is.EqualTo(new[] { "100", "200" }));

        Assert.That((await lab.OnAsync("outside", "curl", "-sSf", "http://10.77.0.11:9323/metrics")).Ok().Lines, Is.SupersetOf(new[]
        {
            "swarm_manager_leader{} 1", "swarm_manager_nodes{state=\"ready\"} 1", "swarm_manager_nodes{state=\"down\"} 0", "swarm_manager_services_total{} 1",
            "swarm_manager_tasks_total{state=\"running\"} 1", "engine_daemon_container_states_containers{state=\"running\"} 1",
        }));

        // Counted in the resolver's process, which ends with the last container that needs it.
        (await lab.OnAsync("node1", "swarm", "network", "create", "-d", "overlay", "net")).Ok();
        await lab.ServeAsync("node1", "asker", "1/1", "--network", "net", "--init", "busybox", "sh", "-c", "nslookup asker; exec sleep 1000");
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("outside", "curl", "-sSf", "http://10.77.0.11:9323/metrics")).Text.Contains("swarmnet_dns_responses_total{"), "answers are counted", 30);
        (await lab.OnAsync("node1", "pgrep", "-f", "container-resolve[r]")).Ok();
        (await lab.OnAsync("node1", "swarm", "leave", "--force")).Ok();
        await LabHarness.UntilAsync(async () => (await lab.OnAsync("node1", "pgrep", "-f", "container-resolve[r]")).ExitCode == 1, "the resolver has ended", 30);
    }
}
