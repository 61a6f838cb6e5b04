namespace SwarmNet.Cluster.Tests;

/// <summary>Containers that have the API's socket mounted, while their daemon restarts.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class MountedSocketTests
{
    private const string Mount = "type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock,readonly";

    // Traefik needs no library, but it names a dynamic loader, which the busybox image lacks.
    private const string Loader = "/lib64/ld-linux-x86-64.so.2";

    [Test]
    public async Task A_mounted_socket_works_after_every_kind_of_restart_and_nothing_is_left_after_a_withdrawal()
    {
        // A Docker engine has /var/run/docker.sock itself.
        await using var lab = await LabHarness.UpAsync(1, "socket", engine: "own");
        await lab.ImportAsync("node1");
        string[] run = ["run", "-d", "--name", "client", "--network", "none", "--stop-signal", "KILL", "--mount", Mount];
        (await lab.SwarmAsync("node1", [.. run, "busybox", "sleep", "1000"])).Ok();
        var pid = (await lab.SwarmAsync("node1", "inspect", "--format", "{{.State.Pid}}", "client")).Ok().Text;

        foreach (var stop in new[] { new[] { "node1" }, ["--kill", "node1"] })
        {
            (await lab.LabAsync(60, "stop", stop)).Ok();
            var ping = PingAsync();
            await LabHarness.UntilAsync(async () => ping.IsCompleted || await HasWaitingClientAsync(), "the connection is in the backlog");
            await lab.StartAsync("node1");
            Assert.That((await ping).Ok().Text, Is.EqualTo("OK"));
        }

        // As after a release that had no keeper, or a long stop: the next daemon has to bind a new socket.
        (await lab.LabAsync(60, "stop", "node1")).Ok();
        (await lab.OnAsync("node1", "kill", "-9", (await KeepersAsync()).Single())).Ok();
        await LabHarness.UntilAsync(async () => (await KeepersAsync()).Length == 0, "the keeper has ended");
        await lab.StartAsync("node1");
        Assert.That((await PingAsync()).Ok().Text, Is.EqualTo("OK"));
        var mounts = (await lab.OnAsync("node1", "grep", "docker.sock", $"/proc/{pid}/mountinfo")).Ok().Lines;
        Assert.That(mounts, Has.One.Items.And.All.Contain(" /var/run/docker.sock ro,"));

        (await lab.LabAsync(60, "stop", "node1")).Ok();
        Assert.That((await lab.SwarmAsync("node1", "ps")).Error, Does.Contain("Is the daemon running?"));
        var host = Path.Combine(lab.Folder, "node1");
        string[] daemon =
        [
            LabHarness.Binary, "daemon", "--data-root", $"{host}/state", "--exec-root", $"{host}/run",
            "--config-file", $"{host}/etc/daemon.json",
        ];
        Assert.That((await lab.OnAsync("node1", [.. daemon, "--shutdown"])).Error, Does.Contain("no daemon answers"));
        (await lab.OnAsync("node1", [.. daemon, "--withdraw"])).Ok();
        await LabHarness.UntilAsync(async () => (await KeepersAsync()).Length == 0, "the keeper has ended");
        Assert.That(Directory.GetFiles($"{host}/run", "swarm.*"), Is.Empty);
        Assert.That((await lab.OnAsync("node1", "readlink", "/var/run/docker.sock")).Text, Is.Empty);

        Task<CommandResult> PingAsync() =>
            lab.OnAsync("node1", "curl", "-sS", "--unix-socket", $"/proc/{pid}/root/var/run/docker.sock", "http://engine/_ping");

        async Task<string[]> KeepersAsync() => (await lab.OnAsync("node1", "pgrep", "-f", "socket-keepe[r]")).Lines;

        async Task<bool> HasWaitingClientAsync() => (await lab.OnAsync("node1", "ss", "-xlH", "src", lab.Socket("node1"))).Ok().Text
            .Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, "LISTEN", not "0", ..];
    }

    [Test]
    [Category("Long")]
    public async Task Traefik_routes_a_service_that_is_created_after_a_daemon_restart()
    {
        var traefik = await ComposeProgram.InstallAsync("traefik", "traefik");
        await using var lab = await LabHarness.SwarmAsync(1, "traefik", engine: "own");
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "proxy")).Ok();
        await lab.ServeAsync(
            "node1", "traefik", "1/1", "--network", "proxy", "-p", "8000:80", "--mount", Mount,
            "--mount", $"type=bind,source={Loader},target={Loader},readonly",
            "--mount", $"type=bind,source={traefik},target=/traefik,readonly", "busybox", "/traefik", "--entrypoints.web.address=:80",
            "--providers.swarm.exposedByDefault=false", "--providers.swarm.refreshSeconds=1", "--global.checkNewVersion=false");
        await RouteAsync("before");
        var container = await ContainerAsync();

        (await lab.LabAsync(60, "stop", "node1")).Ok();
        await lab.StartAsync("node1");

        await RouteAsync("after");
        Assert.That(await ContainerAsync(), Is.EqualTo(container), "Traefik was not restarted");

        async Task<string> ContainerAsync() => (await lab.SwarmAsync("node1", "ps", "-q", "--filter", "name=^traefik")).Ok().Text;

        async Task RouteAsync(string name)
        {
            await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node1", "node", "ls")).Text.Contains("Leader"), "node1 leads");
            await lab.ServeAsync(
                "node1", name, "1/1", "--network", "proxy", "--label", "traefik.enable=true",
                "--label", $"traefik.http.routers.{name}.rule=Host(`{name}.test`)",
                "--label", $"traefik.http.services.{name}.loadbalancer.server.port=80",
                "busybox", "sh", "-c", $"echo {name} >/var/www/index.html; exec httpd -f -h /var/www");
            string[] curl = ["curl", "-s", "-m", "5", "-H", $"Host: {name}.test", "http://10.77.0.11:8000"];
            await LabHarness.UntilAsync(async () => (await lab.OnAsync("outside", curl)).Text == name, $"Traefik routes {name}");
        }
    }
}
