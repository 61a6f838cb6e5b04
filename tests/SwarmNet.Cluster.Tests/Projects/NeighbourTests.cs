namespace SwarmNet.Cluster.Tests.Projects;

/// <summary>Services of <c>swarm up</c> that meet on one volume or one network.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
[Category("Long")]
public sealed class NeighbourTests
{
    /// <summary>The server ignores its stop signal, and ends only when the test creates <c>/release</c>.</summary>
    private const string Database = """
        services:
          NAME:
            image: busybox
            command: sh -c 'echo +NAME >>/data/log; until [ -e /release ]; do sleep 0.2; done; echo -NAME >>/data/log'
            stop_grace_period: 1h
            volumes: ["SOURCE:/data"]
            deploy: {placement: {constraints: [node.hostname==node2]}}
        volumes:
          data:
        """;

    private const string Site = """
        x-server: &server
          image: busybox
          command: sh -c 'echo NAME >/tmp/index.html; exec httpd -f -h /tmp'
          stop_signal: SIGKILL
        services:
          web: {<<: *server, networks: [default, common], deploy: {placement: {constraints: [node.hostname==node2]}}}
          db: {<<: *server, networks: [NETWORK], deploy: {placement: {constraints: [node.hostname==node1]}}}
        networks:
          common: {external: true}
        """;

    [Test]
    public async Task Projects_reach_their_own_services_and_a_successor_waits_for_its_volume()
    {
        await using var lab = await LabHarness.UpAsync(2, "neighbours", engine: "own");
        await lab.InitAsync(2);
        using var project = new LabProject(lab);
        await Task.WhenAll(AssertOwnNamesWinAsync(lab, project), RenameAsync(lab, project, "data"));
    }

    [TestCase("./data", "successor")]
    [TestCase("/run/data", "heir-path")]
    public async Task A_successor_waits_in_a_rollback_across_restarts_and_after_down(string source, string purpose)
    {
        await using var lab = await LabHarness.UpAsync(2, purpose, engine: "own");
        await lab.InitAsync(2);
        using var project = new LabProject(lab);
        (await lab.OnAsync("node2", "mkdir", "/run/data")).Ok();
        await RenameAsync(lab, project, source);

        (await project.SwarmAsync("stack", "rollback", "--prune", "--detach", "shop")).Ok();
        await RestartAsync("node1");
        await RestartAsync("node2");
        await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Ready"]);
        await HandOverAsync(lab, "store", "db", "+db -db +store -store +db");

        (await project.SwarmAsync("down", "-d")).Ok();
        (await project.SwarmAsync("up", "-d")).Ok();
        await HandOverAsync(lab, "db", "store", "+db -db +store -store +db -db +store");

        async Task RestartAsync(string host)
        {
            await lab.KillAsync(host);
            await lab.StartAsync(host);
        }
    }

    private static async Task RenameAsync(LabHarness lab, LabProject project, string source)
    {
        project.Write("compose.yaml", Database.Replace("NAME", "db").Replace("SOURCE", source));
        (await project.SwarmAsync("up")).Ok();
        project.Write("compose.yaml", Database.Replace("NAME", "store").Replace("SOURCE", source));
        var deployment = project.SwarmAsync("up", "--remove-orphans");
        await HandOverAsync(lab, "db", "store", "+db -db +store");
        (await deployment).Ok();
    }

    private static async Task HandOverAsync(LabHarness lab, string from, string to, string log)
    {
        await LabHarness.UntilAsync(
            async () => (await TasksAsync()).Contains($"of shop_{from}, which writes"), $"{to} waits for {from}", state: TasksAsync);
        await InAsync(from, "touch", "/release");
        await LabHarness.UntilAsync(async () => await LogAsync() == log, $"the log is {log}", state: LogAsync);

        async Task<string> TasksAsync() => (await lab.SwarmAsync("node1", "service", "ps", "--no-trunc", $"shop_{to}")).Output;

        async Task<string> LogAsync() => string.Join(' ', (await InAsync(to, "cat", "/data/log")).Lines);

        async Task<CommandResult> InAsync(string service, params string[] command) => await lab.SwarmAsync(
            "node2", ["exec", (await lab.SwarmAsync("node2", "ps", "-q", "-f", $"name=^shop_{service}")).Text, .. command]);
    }

    private static async Task AssertOwnNamesWinAsync(LabHarness lab, LabProject project)
    {
        const string Warning = "db is a name of live_db, test_db on network common";
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "common")).Ok();
        Assert.That((await UpAsync("live", "common", "-d")).Ok().Error, Does.Not.Contain("is a name of"));
        Assert.That((await UpAsync("test", "common", "--dry-run")).Output, Does.Contain(Warning));
        Assert.That((await UpAsync("test", "common", "-d")).Ok().Error, Does.Contain(Warning));
        Assert.That((await UpAsync("demo", "default", "-d")).Ok().Error, Does.Contain("web is a name of").And.Not.Contain(Warning));
        string[] names = ["live", "test", "demo"];
        foreach (var name in names)
        {
            await LabHarness.UntilAsync(async () => await AskAsync(name, $"{name}_db") == name, $"{name}_db answers");
        }

        foreach (var name in names)
        {
            Assert.That(await AskAsync(name, "db tasks.db"), Is.EqualTo(name));
        }

        Assert.That((await lab.SwarmAsync("node1", "why", "db", "--from", "test_web")).Output, Does.Not.Contain("live_db"));
        Assert.That((await lab.SwarmAsync("node2", "network", "doctor")).Output, Does.Not.Contain("name db"));
        (await lab.SwarmAsync("node1", "service", "scale", "--detach", "test_db=0", "demo_db=0")).Ok();
        foreach (var name in names[1..])
        {
            await LabHarness.UntilAsync(async () => await AskAsync(name, $"{name}_db") == "none", $"{name}_db is gone");
            Assert.That(await AskAsync(name, "db"), Is.EqualTo("none"));
        }

        Task<CommandResult> UpAsync(string name, string network, string flag)
        {
            project.Write($"{name}/compose.yaml", Site.Replace("NAME", name).Replace("NETWORK", network));
            return project.SwarmAsync("up", "-f", $"{name}/compose.yaml", flag);
        }

        async Task<string> AskAsync(string name, string hosts) => (await lab.SwarmAsync(
            "node1", "exec", $"{name}_web.1", "sh", "-c",
            $"for i in $(seq 10); do for h in {hosts}; do wget -qO- $h || echo none; done; done | sort -u")).Text;
    }
}
