namespace SwarmNet.Cluster.Tests.Upgrades;

/// <summary>Standby copies and a floating address beside hosts of release 423edcf8, which knows neither.</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class FailoverUpgradeTests
{
    private const string Address = "10.77.0.99";

    [Test]
    public async Task They_wait_for_old_hosts_and_survive_going_back_and_forward()
    {
        var old = await EarlierRelease.BuildAsync("423edcf8");
        await using var lab = await LabHarness.UpOfReleaseAsync(old, 4, "skew");
        await lab.InitAsync(4, managers: 2);
        (await lab.SwarmAsync("node3", "volume", "create", "data")).Ok();
        await lab.ServeAsync(
            "node1", "db", "1/1", "--volume-policy", "stay", "--constraint", "node.role==worker", "--mount", "source=data,target=/data",
            "-p", "8080:80", "--stop-signal", "KILL", "--restart-delay", "0s", "busybox", "sh", "-c",
            "[ -e /data/index.html ] || hostname >/data/index.html; exec httpd -f -h /data");
        await lab.AnswerersAsync("http://10.77.0.11:8080/", 1);
        var page = (await lab.CurlAsync("http://10.77.0.11:8080/", 1))[0];
        var (source, target) = (await RunAsync("service", "ps", "--format", "{{.Node}}", "db")) == "node3"
            ? ("node3", "node4") : ("node4", "node3");
        string[] labels =
            ["service", "update", "-d", "--label-add", "swarmnet.volume-copy-every=5s", "--label-add",
                "swarmnet.volume-failover=15s", "db"];

        await RestartAsync(source, LabHarness.Binary);
        await RestartAsync("node1", LabHarness.Binary);
        if (await lab.LeaderAsync("node1") == "node1")
        {
            Assert.That((await lab.SwarmAsync("node1", labels)).Error, Does.Contain("needs feature level 15"));
        }

        await RestartAsync("node2", LabHarness.Binary);
        await RunAsync(labels);
        await RunAsync("update", "--floating-address", Address, "--floating-constraint", "node.role==worker");
        await WhyAsync($"{target}: it runs an earlier release");
        await RestartAsync(target, LabHarness.Binary);
        await WhyAsync("was started by an earlier release");
        await WhyAsync("swarm service update --force db");
        await RunAsync("service", "update", "-d", "--force", "db");
        await AwaitFenceAsync();

        // The old daemon renews no lease, so the task is killed once, and goes on with its own data.
        await RestartAsync(source, old);
        await WhyAsync("runs a Docker Engine or an earlier release");
        await LabHarness.UntilAsync(
            async () => (await RunAsync("service", "ps", "--no-trunc", "db")).Contains("volume-failover", StringComparison.Ordinal),
            "the lease has ended", everyMs: 1000);
        await lab.PageAsync($"http://{Address}:8080/", page);
        await RestartAsync(source, LabHarness.Binary);
        await RestartAsync(target, old);
        await lab.PageAsync($"http://{Address}:8080/", page);
        await RestartAsync(target, LabHarness.Binary);
        await RunAsync("service", "update", "--force", "db");
        await AwaitFenceAsync();

        (await lab.LabAsync(60, "stop", "--power-off", source)).Ok();
        await lab.PageAsync($"http://{Address}:8080/", page);

        async Task<string> RunAsync(params string[] arguments) => (await lab.SwarmAsync("node1", arguments)).Ok().Text;

        // A lease is granted only after the first copy, and why reports a problem until the node has confirmed it.
        Task AwaitFenceAsync() => LabHarness.UntilAsync(
            async () => await lab.SwarmAsync("node1", "why", "db") is { ExitCode: 0 } why
                && why.Output.Contains("the last copy froze", StringComparison.Ordinal),
            "the volume has a standby copy and a fence", everyMs: 1000);

        async Task WhyAsync(string text)
        {
            var said = "";
            await LabHarness.UntilAsync(
                async () => (said = (await lab.SwarmAsync("node1", "why", "db")).Output).Contains(text, StringComparison.Ordinal),
                $"why says \"{text}\"", everyMs: 1000, state: () => Task.FromResult(said));
        }

        async Task RestartAsync(string host, string binary)
        {
            (await lab.LabAsync(60, "stop", host)).Ok();
            (await CommandResult.RunAsync(binary, ["lab", "start", "--name", lab.Name, host])).Ok();
            await LabHarness.UntilAsync(
                async () => (await lab.SwarmAsync("node1", "node", "ls", "--format", "{{.Status}}")).Lines
                    .Count(line => line == "Ready") == 4,
                "all nodes are ready", everyMs: 1000);
        }
    }
}
