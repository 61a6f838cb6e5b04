namespace SwarmNet.Cluster.Tests;

/// <summary>A host whose containers a stock Docker engine runs: what differs from the daemon's own engine. That a whole swarm works with both shows <see cref="MainJobTests"/>.</summary>
[Category("Kernel")]
[Category("Peers")]
[Category("Slow")]
[Parallelizable]
[TestFixture("runtime")]
[TestFixture("pause")]
public sealed class DockerEngineTests(string setup)
{
    private const string Serve = "mkdir -p /var/www; hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www";

    // The engine's command line, to start it again as it was.
    private const string RestartEngine =
        "p=$(cat /run/docker.pid); tr '\\0' '\\n' </proc/$p/cmdline >/run/docker.args; kill -9 $p; while kill -0 $p 2>/dev/null; do sleep 0.1; done; "
        + "xargs -d '\\n' -a /run/docker.args setsid </dev/null >/run/docker.again 2>&1 &";

    private LabHarness _lab = null!;

    [Test]
    public async Task Peoples_containers_are_on_the_swarms_networks_and_tasks_outlive_either_daemon_or_are_replaced()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(1, "by-" + setup, engine: "docker");
        if (setup == "pause")
        {
            await The_engines_configuration_cannot_be_changed();
        }

        Assert.That((await lab.SwarmAsync("node1", "info")).Ok().Text, Does.Contain($" Task Engine: docker\n  Network Setup: {setup}\n"));
        (await lab.OnAsync("node1", "iptables", "-P", "FORWARD", "DROP")).Ok();
        (await lab.OnAsync("node1", "swarm", "network", "create", "-d", "overlay", "--attachable", "demo")).Ok();
        await lab.ServeAsync(
            "node1", "web", "1/1", "--network", "demo", "--host", "db:10.9.9.9", "--stop-signal", "KILL",
            "--mount", "type=bind,source=/var/run/docker.sock,target=/docker.sock", "busybox", "sh", "-c", Serve);
        var task = await DockerAsync("ps", "-q", "--filter", "name=^web");
        var mounted = $"/proc/{await DockerAsync("inspect", "-f", "{{.State.Pid}}", task)}/root/docker.sock";
        var services = await lab.OnAsync("node1", "curl", "-sS", "--unix-socket", mounted, "http://engine/services");
        Assert.That(services.Ok().Text, Does.Contain("\"Name\":\"web\""), "the task's socket knows the swarm");
        Assert.That(await DockerAsync("exec", task, "cat", "/proc/sys/net/ipv4/ip_unprivileged_port_start", "/etc/hosts"), Does.StartWith("0\n").And.Contain("10.9.9.9\tdb").And.Contain("10.0.1.3\t" + task));
        Assert.That(await DockerAsync("stats", "--no-stream", "--format", "{{.PIDs}}", task), Is.EqualTo("1"));

        Assert.That(await DockerAsync("run", "--rm", "--network", "demo", "busybox", "wget", "-q", "-O", "-", "http://web/"), Is.EqualTo(task), "names work before the first instruction");
        await DockerAsync("run", "-d", "--name", "alone", "--hostname", "mine", "--network", "demo", "--network-alias", "other", "--ip", "10.0.1.77", "-p", "8081:80", "busybox", "sh", "-c", Serve);
        await DockerAsync("restart", "-t", "0", "alone");
        await lab.PageAsync("http://10.77.0.11:8081/", "mine");
        Assert.That(await DockerAsync("exec", task, "wget", "-q", "-O", "-", "http://other/"), Is.EqualTo("mine"));
        Assert.That((await lab.DockerAsync("node1", "network", "connect", "bridge", "alone")).Error, Does.Contain("keeps the networks that it was made with"));
        Assert.That((await lab.DockerAsync("node1", "run", "--rm", "--network", "nowhere", "busybox", "true")).Error, Does.Contain("network nowhere not found"));

        if (setup == "runtime")
        {
            // These are the same either way.
            var refused = await lab.OnAsync("node1", "sh", "-c", "yes | head -c 20M | swarm image import -");
            Assert.That(refused.Error, Does.Contain("invalid tar header"), "the engine's answer in the middle of an upload");
            await DockerAsync("network", "create", "-o", "com.docker.network.bridge.name=shop0", "shop");
            await Task.WhenAll(A_task_reaches_published_ports_only(task, "bridge"), A_task_reaches_published_ports_only(task, "shop"));
            var newest = await lab.OnAsync("node1", "env", "DOCKER_API_VERSION=1.47", "docker", "-H", "unix://" + lab.Socket("node1"), "network", "inspect", "-f", "{{.Scope}}", "demo", "shop");
            Assert.That(newest.Ok().Text, Is.EqualTo("swarm\nlocal"), "a client that is newer than the engine");
        }

        var pauses = await PausesAsync(2);
        await DockerAsync("run", "-d", "--name", "brief", "--network", "demo", "busybox", "sleep", "1d");
        await lab.KillAsync("node1");
        (await lab.OnAsync("node1", "docker", "-H", "unix:///run/docker.sock", "rm", "-f", "brief")).Ok();
        await lab.StartAsync("node1");
        Assert.That(await PausesAsync(2), Is.EqualTo(pauses), "those of what still runs are taken up");
        foreach (var (container, address, mounts) in new[] { ("alone", "10.0.1.77", 0), (task, "10.0.1.3", 1) })
        {
            Assert.That(await DockerAsync("inspect", "-f", "{{.State.Running}} {{.NetworkSettings.Networks.demo.IPAddress}} {{len .Mounts}}", container), Is.EqualTo($"true {address} {mounts}"));
        }

        await LabHarness.UntilAsync(async () => (await lab.DockerAsync("node1", "exec", task, "nslookup", "alone")).Output.Contains("10.0.1.77", StringComparison.Ordinal), "names are answered again");
        await DockerAsync("rm", "-f", "alone");
        await LabHarness.UntilAsync(async () => !(await lab.DockerAsync("node1", "exec", task, "nslookup", "alone")).Output.Contains("10.0.1.77", StringComparison.Ordinal), "its name went with it");

        // Without live-restore an engine ends what has run when it starts again.
        (await lab.OnAsync("node1", "sh", "-c", RestartEngine)).Ok();
        await LabHarness.UntilAsync(
            async () => await lab.DockerAsync("node1", "ps", "-qf", "name=^web") is { ExitCode: 0, Text: [_, ..] now } && now != task,
            "the task is replaced");
        await lab.ReplicasAsync("web", "1/1");
        Assert.That((await lab.OnAsync("node1", "swarm", "service", "ps", "--no-trunc", "--format", "{{.Error}}", "web")).Ok().Text, Does.Contain("non-zero exit (137)"));
        await PausesAsync(1);
        await DockerAsync("service", "rm", "web");
        await LabHarness.UntilAsync(async () => await DockerAsync("ps", "-aq") == "", "no container is left");
    }

    private async Task The_engines_configuration_cannot_be_changed()
    {
        var etc = Path.Combine(_lab.Folder, "node1", "etc");
        await _lab.KillAsync("node1");
        (await _lab.OnAsync("node1", "sh", "-c", """echo '{"runtimes": {}}' >$0 && mount --bind -o ro $0 $0 && kill -HUP $(cat /run/docker.pid)""", Path.Combine(etc, "docker.json"))).Ok();
        await LabHarness.UntilAsync(
            async () => !(await _lab.OnAsync("node1", "curl", "-sS", "--unix-socket", "/run/docker.sock", "http://engine/info")).Ok().Text.Contains("\"swarmnet\":", StringComparison.Ordinal),
            "the engine has forgotten the runtime");
        await File.WriteAllTextAsync(Path.Combine(etc, "daemon.json"), """{"docker-network-setup": "runtime"}""");
        Assert.That((await _lab.LabAsync(60, "start", "node1")).Error, Does.Contain("the Docker engine has to be given the runtime"));
        await File.WriteAllTextAsync(Path.Combine(etc, "daemon.json"), "{}");
        await _lab.StartAsync("node1");
        await _lab.NodesAsync("node1", ["node1 Ready Leader"]);

        // For the next start: the file could be changed, and is not to be.
        (await _lab.OnAsync("node1", "umount", Path.Combine(etc, "docker.json"))).Ok();
        await File.WriteAllTextAsync(Path.Combine(etc, "daemon.json"), """{"docker-network-setup": "pause"}""");
    }

    /// <summary>Waits until there are the pause containers of so many containers, and no others: their ids.</summary>
    private async Task<string[]> PausesAsync(int running)
    {
        string[] ids = [];
        var expected = setup == "pause" ? running : 0;
        await LabHarness.UntilAsync(async () => (ids = (await _lab.DockerAsync("node1", "ps", "-aq", "--filter", "name=^swarmnet-pause")).Ok().Lines).Length == expected, $"{expected} pause containers");
        return ids;
    }

    private async Task A_task_reaches_published_ports_only(string task, string network)
    {
        var container = await DockerAsync("run", "-d", "--network", network, "-p", "81", "busybox", "sh", "-c", "httpd -p 81 -h /var/www; " + Serve);
        var address = await DockerAsync("inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", container);
        await LabHarness.UntilAsync(async () => (await _lab.OnAsync("node1", "curl", "-sf", $"http://{address}/")).ExitCode == 0, "it answers its host");
        Assert.That(await DockerAsync("exec", task, "wget", "-q", "-O", "-", $"http://{address}:81/"), Is.EqualTo(container[..12]));
        Assert.That((await _lab.DockerAsync("node1", "exec", task, "timeout", "2", "wget", "-q", "-O", "-", $"http://{address}/")).ExitCode, Is.Not.Zero, $"a port that is not published, on {network}");
        await DockerAsync("rm", "-f", container);
    }

    private async Task<string> DockerAsync(params string[] arguments) => (await _lab.DockerAsync("node1", arguments)).Ok().Text;
}
