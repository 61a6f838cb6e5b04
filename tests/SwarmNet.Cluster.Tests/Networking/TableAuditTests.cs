namespace SwarmNet.Cluster.Tests;

[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
[Category("Long")]
public sealed class TableAuditTests
{
    [Test]
    public async Task Tables_that_lack_what_the_managers_know_are_noticed_counted_and_whole_again()
    {
        await using var lab = await LabHarness.UpAsync(2, "audit");
        (await lab.LabAsync(60, "stop", "node1")).Ok();
        await File.WriteAllTextAsync(Path.Combine(lab.Folder, "node1", "etc", "daemon.json"), """{"metrics-addr": ":9323"}""");
        await lab.StartAsync("node1");
        await lab.InitAsync(2);
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "demo")).Ok();
        await lab.ServeAsync("node1", "client", "1/1", "--network", "demo", "--constraint", "node.hostname==node1", "busybox", "sleep", "1d");

        (await lab.OnAsync("node2", "nft", "table inet fault { chain out { type filter hook output priority -500; th dport 7946 drop; th sport 7946 drop; }; }")).Ok();
        await lab.ServeAsync("node1", "web", "1/1", "--network", "demo", "--constraint", "node.hostname==node2", "busybox", "sleep", "1d");
        await LabHarness.UntilAsync(
            async () => (await lab.OnAsync("node1", "curl", "-sS", "localhost:9323/metrics")).Lines
                .Any(line => line.StartsWith("swarmnet_table_repairs_total", StringComparison.Ordinal) && line.Split(' ')[1] != "0"),
            "a repair is counted",
            everyMs: 1000);
        Assert.That(await ReachesAsync(), Is.False);

        await lab.MendAsync("node2");
        await LabHarness.UntilAsync(ReachesAsync, "the record that was missed has come");

        async Task<bool> ReachesAsync() => (await lab.InServiceAsync("client", "ping", "-c1", "-W1", "tasks.web")).ExitCode == 0;
    }
}
