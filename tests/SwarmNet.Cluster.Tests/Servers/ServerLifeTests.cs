using SwarmNet.Cluster.Tests.Differential;
using SwarmNet.Cluster.Tests.Projects;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Servers;

/// <summary>Servers that remember who they are go through a life, and their own clients check the data and the cluster.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class ServerLifeTests
{
    private const string Image = "localhost/servers";
    private static readonly string[] s_hosts = ["node1", "node2", "node3"];

    [Test]
    public async Task RabbitMQ_keeps_its_queue_and_etcd_forms_behind_its_health_check()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "brokers", engine: "own");
        using var files = new LabProject(lab, "/var/tmp");
        var project = new ServerProject(files, [RealServer.RabbitMq, RealServer.Etcd], verb => files.SwarmAsync(["project", .. verb]));
        (await lab.SwarmAsync("node1", 600, "import", await project.PrepareAsync(), Image)).Ok();

        await project.UpAsync();
        await project.FillAsync(_ => true);
        await project.RestartAsync();
        await project.AssertSurvivedAsync("a restart");
    }

    [Test]
    [Category("Long")]
    [NonParallelizable]
    public async Task All_servers_survive_a_whole_life()
    {
        await using var docker = await StockEngine.StartOtherAsync(await RecentDocker.CommandAsync(), CancellationToken.None);
        await using var lab = await LabHarness.SwarmAsync(3, "life", managers: 3, engine: "own");
        using var files = new LabProject(lab, "/var/tmp") { DockerHost = $"unix://{docker.Folder}/run/docker.sock" };
        var project = new ServerProject(files, RealServer.All, verb => files.SwarmAsync(["project", .. verb]));
        var image = await project.PrepareAsync();
        await (await StartUnderComposeAsync(files, image)).FillAsync(server => !server.BeginsAfterTakeover);
        (await files.OnDockerAsync(await ComposeProgram.PathAsync(), "stop")).Ok();
        (await lab.SwarmAsync("node1", 600, "import", image, Image)).Ok();
        await using var other = await LabHarness.SwarmAsync(3, "afterlife", engine: "own");
        using var otherFiles = new LabProject(other, "/var/tmp");

        (string Name, Func<Task> Run)[] life =
        [
            ("a takeover", TakeOverAsync), ("a restart", project.RestartAsync), ("a crash", project.CrashAsync),
            ("an update", project.UpdateAsync), ("a drain", DrainAsync), ("a reboot of all hosts", RebootAsync),
            ("the return of a lost host", LoseHostAsync), ("down and up", DownAndUpAsync), ("a restore on new hosts", RestoreAsync),
        ];
        foreach (var (name, run) in life)
        {
            await run();
            await project.AssertSurvivedAsync(name);
        }

        async Task TakeOverAsync()
        {
            (await files.UpBesideAsync(docker, "--existing-data", "upload")).Ok();
            await project.FillAsync(server => server.BeginsAfterTakeover);
        }

        async Task DrainAsync()
        {
            foreach (var host in (await files.NodesOfAsync("primary", "app")).Distinct())
            {
                // The member of etcd cannot leave its host, so the drain is not waited for.
                (await files.SwarmAsync("node", "update", "--detach", "--availability", "drain", host)).Ok();
                await AwaitElsewhereAsync(host);
                await project.AssertSurvivedAsync($"the drain of {host}", isWhole: false);
                (await files.SwarmAsync("node", "update", "--availability", "active", host)).Ok();
                await project.AssertSurvivedAsync($"the return of {host}");
            }

            Assert.That((await files.NodesOfAsync("rabbit", "primary", "replica", "redis1", "fixed1")).Distinct().Count(), Is.EqualTo(1));
        }

        async Task RebootAsync()
        {
            await Task.WhenAll(s_hosts.Select(PowerOffAsync));
            await Task.WhenAll(s_hosts.Select(lab.StartAsync));
        }

        async Task LoseHostAsync()
        {
            await LabHarness.UntilAsync(
                async () => (await files.SwarmAsync("why", "shop_replica")).Text is var why && why.Contains("one instant of 9 volumes")
                    && !why.Contains("cannot fail over") && !(await files.SwarmAsync("why")).Text.Contains("cannot fail over"),
                "all volumes can fail over", 300, everyMs: 2000);
            var host = (await files.NodesOfAsync("primary")).Single();
            files.Manager = s_hosts.First(name => name != host);
            await PowerOffAsync(host);
            await AwaitElsewhereAsync(host);
            await project.AssertSurvivedAsync("the loss of a host", isWhole: false);
            Assert.That((await files.SwarmAsync("volume", "dismiss-loss", "shop_.primary-data.1")).Ok().Lines, Has.Length.EqualTo(9));
            await lab.StartAsync(host);
        }

        async Task DownAndUpAsync()
        {
            files.Manager = "node1";
            (await files.SwarmAsync("down")).Ok();
            await project.UpAsync();
        }

        async Task RestoreAsync()
        {
            (await files.SwarmAsync("stack", "backup", "--stop", "shop", otherFiles["shop.tar"])).Ok();
            (await files.SwarmAsync("down")).Ok();
            (await otherFiles.SwarmAsync("stack", "restore", "shop.tar")).Ok();
            project = new(otherFiles, RealServer.All, verb => otherFiles.SwarmAsync(["project", "-p", "shop", .. verb]));
        }

        async Task PowerOffAsync(string host) => (await lab.LabAsync(120, "stop", "--power-off", host)).Ok();

        Task AwaitElsewhereAsync(string host) => LabHarness.UntilAsync(
            async () => (await files.SwarmAsync("stack", "ps", "--format", "{{.Node}} {{.CurrentState}}", "shop")).Lines
                .Count(line => line.Split(' ') is [var node, "Running", ..] && node != host) > project.Members.Length,
            $"all but one member of etcd run elsewhere than on {host}", 300, everyMs: 2000);
    }

    /// <summary>It prints what Compose itself survives.</summary>
    [Test]
    [Category("Long")]
    [NonParallelizable]
    public async Task Under_Compose_RabbitMQ_loses_its_queue_only_with_its_container()
    {
        await using var docker = await StockEngine.StartOtherAsync(await RecentDocker.CommandAsync(), CancellationToken.None);
        await using var lab = await LabHarness.UpAsync(1, "composelife", engine: "own");
        using var files = new LabProject(lab, "/var/tmp") { DockerHost = $"unix://{docker.Folder}/run/docker.sock" };
        var project = await StartUnderComposeAsync(files, image: null);
        await project.FillAsync(_ => true);

        Dictionary<string, string> lost = [];
        (string Name, Func<Task> Run)[] life =
            [("a crash", project.CrashAsync), ("a restart", project.RestartAsync), ("an update", project.UpdateAsync)];
        foreach (var (name, run) in life)
        {
            await run();
            var living = RealServer.All.Where(server => !lost.ContainsKey(server.Name)).ToList();
            var failures = await Task.WhenAll(living.Select(server => project.FailureAsync(server, server.Check, seconds: 60)));
            foreach (var (server, _) in living.Zip(failures).Where(one => one.Second is not null))
            {
                lost[server.Name] = name;
                await TestContext.Progress.WriteLineAsync($"under Compose, {server.Name} does not survive {name}");
            }
        }

        Assert.That(lost, Does.ContainKey("RabbitMQ").WithValue("an update"));
    }

    private static async Task<ServerProject> StartUnderComposeAsync(LabProject files, string? image)
    {
        var compose = await ComposeProgram.PathAsync();
        var project = new ServerProject(files, RealServer.All, verb => files.OnDockerAsync([compose, .. verb]));
        (await files.OnDockerAsync("docker", "import", image ?? await project.PrepareAsync(), Image)).Ok();
        await project.UpAsync();
        return project;
    }
}
