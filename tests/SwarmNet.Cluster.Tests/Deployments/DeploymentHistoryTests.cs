using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests;

/// <summary>Overlapping deployments, bad versions and rollbacks. A migration ends when the test writes its exit code to a file.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed partial class DeploymentHistoryTests
{
    private const string Shop = """
        x-app: &app
          image: localhost/app:VERSION
          command: sh -c 'echo $$V $$(cat /run/secrets/key) >/index.html; exec httpd -f -h /'
          stop_signal: SIGKILL
          secrets: [key]
          depends_on: {migrate: {condition: service_completed_successfully}}
          deploy: {update_config: {monitor: 1s}, placement: {constraints: [node.hostname == node2]}}
        services:
          migrate:
            image: localhost/app:VERSION
            command: sh -c 'echo $$V >>/gate/runs; until [ -s /gate/$$V ]; do sleep 0.3; done; exit $$(cat /gate/$$V)'
            stop_signal: SIGKILL
            restart: "no"
            volumes: ["./gate:/gate"]
            deploy: {placement: {constraints: [node.hostname == node2]}}
          web: {<<: *app, ports: ["80:80"]}
          worker: {<<: *app, ports: ["81:80"]}
        secrets:
          key: {file: VERSION.key}
        """;

    private const string Checked = """
        services:
          web:
            image: busybox
            command: sh -c 'mkdir /docs; echo up >/index.html; exec httpd -f -h / -p ADDRESS:80'
            stop_signal: SIGKILL
            healthcheck: {interval: 500ms, start_period: 1m}
            deploy:
              x-health-http: 80/docs
              update_config: {order: start-first, failure_action: rollback, monitor: 1s}
              rollback_config: {monitor: 1s}
        """;

    private LabHarness _lab = null!;
    private string _manager = "node3";

    private string[] Runs => File.ReadAllLines(Path.Combine(_lab.Folder, "gate", "runs"));

    [Test]
    public async Task Deployments_take_turns_and_a_rollback_outlives_a_prune_and_the_manager_that_had_the_images()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(3, "history", managers: 3, engine: "own");
        await ImportAsync("v1", "v2", "v3", "v4");
        Write("gate/v1", "0");
        (await DeployAsync("v1")).Ok();
        var unchanged = (await DeployAsync("v1")).Ok();
        Assert.That((unchanged.Lines.Length, unchanged.Error), Is.EqualTo((3, "")));

        var second = await StartAsync("v2");
        var impatient = await DeployAsync("v3", "--timeout", "2s");
        AssertInManual(impatient.Error.Split('\n')[0]);
        Assert.That(impatient.ExitCode, Is.EqualTo(1));
        var starting = StartAsync("v3");
        Write("gate/v2", "0");
        (await second).Ok();

        var third = await starting;
        Write("gate/v4", "3");
        var failed = await DeployAsync("v4", "--overtake");
        Assert.That(((await third).ExitCode, failed.ExitCode), Is.EqualTo((1, 1)));
        Assert.That((await third).Error, Does.Contain("deployment 3 of stack shop did not finish: overtaken by deployment 4"));
        Assert.That(failed.Error, Does.Contain("Stopping the running migration shop_migrate"));
        Assert.That((failed.Output + failed.Error).Split("non-zero exit (3)"), Has.Length.EqualTo(2), failed.Output + failed.Error);

        // The client leaves, the leader is lost, and the repeated migration ends only then.
        Write("gate/v4", "");
        (await DeployAsync("v4", "--detach")).Ok();
        await LabHarness.UntilAsync(() => Task.FromResult(Runs.Length == 5), "the migration is repeated");
        (await lab.LabAsync(60, "stop", "--power-off", "node1")).Ok();
        await NodesAreAsync("Down Ready Ready");
        Write("gate/v4", "0");
        await LabHarness.UntilAsync(
            async () => await OutcomesAsync() == "succeeded succeeded superseded failed succeeded", "the new leader ends the deployment",
            everyMs: 1000, state: OutcomesAsync);

        foreach (var node in new[] { "node2", "node3" })
        {
            (await lab.SwarmAsync(node, "system", "prune", "--all", "--force")).Ok();
        }

        var plan = (await lab.SwarmAsync("node3", "stack", "rollback", "--dry-run", "shop", "1")).Ok();
        Assert.That(plan.Output, Does.Contain("Service shop_web would change Image (to localhost/app:v1@"));
        var rollback = (await lab.SwarmAsync("node3", "stack", "rollback", "shop", "1")).Ok();
        AssertInManual([rollback.Lines[0], .. rollback.Error.Trim().Split('\n')]);
        await lab.PageAsync("http://10.77.0.12:80/", "v1 key-v4");
        await lab.PageAsync("http://10.77.0.12:81/", "v1 key-v4");
        Assert.That(Runs, Is.EqualTo(new[] { "v1", "v2", "v3", "v4", "v4" }));
        AssertInManual((await lab.SwarmAsync("node3", "stack", "history", "shop")).Ok().Lines);

        // Only the lost manager had the tag.
        (await lab.SwarmAsync("node3", "stack", "rm", "shop")).Ok();
        Assert.That((await DeployAsync("v1", "--detach")).Ok().Error, Does.Contain("the image that it last had under that name"));
        await lab.PageAsync("http://10.77.0.12:80/", "v1 key-v1");
    }

    [Test]
    [Category("Long")]
    public async Task A_version_that_no_client_could_reach_or_no_node_could_run_replaces_nothing()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(2, "badversion", engine: "own");
        await lab.ServeAsync("node1", "db", "1/1", "--constraint", "node.role==worker", "--stop-signal", "KILL", "busybox", "sleep", "1d");
        var unplaced = lab.SwarmAsync(
            "node1", "service", "update", "--update-failure-action", "rollback", "--constraint-add", "node.labels.x==y", "db");

        Assert.That((await BindAsync("127.0.0.1")).Ok().Error, Does.Contain("only on loopback").And.Contain("gets a redirect"));
        Assert.That((await BindAsync("$$(hostname -i)")).Ok().Error, Does.Not.Contain("loopback"));
        var task = await TasksAsync("site_web");
        var refused = await BindAsync("127.0.0.1");
        Assert.That((refused.ExitCode, await TasksAsync("site_web")), Is.EqualTo((1, task)));
        Assert.That(refused.Error, Does.Contain("rolled back").And.Contain("port 80 accepts connections only on loopback"));

        Assert.That((await unplaced).Error, Does.Contain("update rolled back after 30 s with no suitable node"));
        Assert.That((await lab.SwarmAsync("node1", "service", "ps", "-q", "db")).Ok().Lines, Has.Length.EqualTo(1));

        string[] run = ["-H", "unix://" + lab.Socket("node1"), "service", "run"];
        var piped = await CommandResult.RunAsync(LabHarness.Binary, [.. run, "-i", "db", "--", "wc", "-l"], input: "a\nb\n");
        Assert.That(piped.Ok().Text, Is.EqualTo("2"));
        var console = await CommandResult.RunAsync(
            "script", ["-qec", $"{LabHarness.Binary} {string.Join(' ', run)} -it db sh", Write("typescript", "")], input: "tty; exit 7\n");
        Assert.That(console.Output, Does.Contain("/dev/pts/"));
        Assert.That(console.ExitCode, Is.EqualTo(7));

        await lab.ServeAsync("node1", "rows", "1/1", "--mount", "src=rows,dst=/d", "--stop-signal", "KILL", "busybox", "sleep", "1d");
        var latin1 = await CommandResult.RunAsync(
            "sh", ["-c", $"{LabHarness.Binary} {string.Join(' ', run)} rows -- sh -c \"printf 'K\\344se' | tee /d/row\" | od -An -tx1"]);
        Assert.That(latin1.Ok().Text.Trim(), Is.EqualTo("4b e4 73 65"));
        Assert.That((await lab.SwarmAsync("node1", "exec", "rows.1", "wc", "-c", "/d/row")).Ok().Text, Is.EqualTo("4 /d/row"));

        Task<CommandResult> BindAsync(string address) => lab.SwarmAsync(
            "node1", "stack", "deploy", "--resolve-image", "never", "-c",
            Write("site.yaml", Checked.Replace("ADDRESS", address, StringComparison.Ordinal)), "site");

        async Task<string> TasksAsync(string service) =>
            (await lab.SwarmAsync("node1", "service", "ps", "-q", "-f", "desired-state=running", service)).Ok().Text;
    }

    [Test]
    [Category("Long")]
    public async Task An_image_for_another_architecture_replaces_nothing_and_the_dashboard_learns_that_a_migration_is_done()
    {
        await using var lab = _lab = await LabHarness.SwarmAsync(2, "foreign", engine: "own");
        _manager = "node1";
        await ImportAsync("v1");
        Write("gate/v1", "0");
        (await DeployAsync("v1")).Ok();
        using (var api = FaultClient.Client(lab.Socket("node1")))
        {
            using var live = new StreamReader(await api.GetStreamAsync("http://swarm/swarmnet/live"));
            Assert.That(await live.ReadLineAsync(), Does.Match("""shop_migrate"[^}]*"Desired":1,"Running":0,"Completed":1"""));
        }

        var archive = await LabHarness.ImageAsync();
        (await lab.SwarmAsync("node1", "image", "import", "--platform", "linux/arm64", archive, "localhost/app:v1")).Ok();
        var update = await lab.SwarmAsync(
            "node1", "service", "update", "--update-failure-action", "rollback", "--image", "localhost/app:v1", "shop_web");
        Assert.That(update.Error, Does.Contain("rolled back").And.Contain("unsupported platform"));
        Assert.That(update.ExitCode, Is.EqualTo(1));
        Assert.That((await lab.SwarmAsync("node1", "service", "ps", "-q", "shop_web")).Ok().Lines, Has.Length.EqualTo(1));
        await lab.PageAsync("http://10.77.0.12:80/", "v1 key-v1");

        // The Docker CLI may send a service before its job exists.
        (await lab.DockerAsync(
            "node1", "service", "update", "-d", "--no-resolve-image", "--env-add", "V=v2",
            "--label-add", "swarmnet.depends-on=shop_later:completed", "shop_worker")).Ok();
        await lab.PageAsync("http://10.77.0.12:81/", "v2 key-v1");
        Assert.That((await lab.SwarmAsync("node1", "why", "shop_worker")).Output, Does.Contain("shop_later"));
    }

    /// <summary>Compares without times, image IDs and the widths of columns.</summary>
    private static void AssertInManual(params string[] lines)
    {
        var page = File.ReadAllLines(Path.Combine(LabHarness.Repository, "docs", "reference", "deploy.md")).Select(Essence).ToList();
        Assert.That(lines.Select(Essence).Except(page), Is.Empty, string.Join('\n', lines));

        static string Essence(string line) => Varying().Replace(line, "");
    }

    [GeneratedRegex(@"(?<=^\d+) .* ago|@[0-9a-f]{12}|\s")]
    private static partial Regex Varying();

    private string Write(string name, string text)
    {
        var path = Path.Combine(_lab.Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    /// <summary>Gives node1 alone an image for each version.</summary>
    private async Task ImportAsync(params string[] versions)
    {
        foreach (var version in versions)
        {
            Write($"{version}.key", $"key-{version}");
            Write($"{version}.yaml", Shop.Replace("VERSION", version, StringComparison.Ordinal));
            var archive = await LabHarness.ImageAsync();
            (await _lab.SwarmAsync("node1", "image", "import", "--change", $"ENV V={version}", archive, $"localhost/app:{version}")).Ok();
        }
    }

    private Task<CommandResult> DeployAsync(string version, params string[] flags) =>
        _lab.SwarmAsync(_manager, 300, ["stack", "deploy", .. flags, "-c", Path.Combine(_lab.Folder, $"{version}.yaml"), "shop"]);

    /// <summary>Returns the command once its migration runs.</summary>
    private async Task<Task<CommandResult>> StartAsync(string version)
    {
        var command = DeployAsync(version);
        await LabHarness.UntilAsync(() => Task.FromResult(Runs.Contains(version) || command.IsCompleted), $"{version} migrates");
        return command;
    }

    private async Task<string> OutcomesAsync() =>
        string.Join(' ', (await _lab.SwarmAsync(_manager, "stack", "history", "--format", "{{.Outcome}}", "shop")).Lines);

    private Task NodesAreAsync(string states) => LabHarness.UntilAsync(
        async () => string.Join(' ', (await _lab.SwarmAsync(_manager, "node", "ls", "--format", "{{.Status}}")).Lines) == states,
        $"the nodes are {states}", everyMs: 1000);
}
