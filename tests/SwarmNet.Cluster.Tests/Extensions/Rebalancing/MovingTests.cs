namespace SwarmNet.Cluster.Tests.Extensions.Rebalancing;

[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class MovingTests
{
    [Test]
    public async Task A_node_is_filled_by_rebalancing_and_emptied_again_by_a_drain()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "moving");
        (await lab.SwarmAsync("node1", "node", "update", "--availability", "pause", "node2")).Ok();
        await lab.ServeAsync(
            "node1", "web", "2/2", "--replicas", "2", "--move-order", "start-first", "--update-monitor", "1s", "-p", "8080:80", "--stop-signal", "KILL",
            "busybox", "sh", "-c", "hostname >/var/www/index.html; exec httpd -f -p 80 -h /var/www");
        async Task<string> RunningAsync() => string.Join(' ', (await lab.SwarmAsync("node1", "service", "ps", "--format", "{{.Node}} {{.CurrentState}}", "web")).Text
            .Split('\n').Where(line => line.Contains(" Running ", StringComparison.Ordinal)).Select(line => line.Split(' ')[0]).Order(StringComparer.Ordinal));

        // A new node takes no such task before its overlay check has passed.
        (await lab.SwarmAsync("node1", "node", "update", "--availability", "active", "node2")).Ok();
        await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node1", "service", "rebalance", "--dry-run")).Text == "web.2: node1 -> node2", "the plan has a move");
        Assert.That((await lab.SwarmAsync("node1", "service", "rebalance")).Text, Does.Contain("web: 1 task moved"));
        Assert.That(await RunningAsync(), Is.EqualTo("node1 node2"));

        var drain = await lab.SwarmAsync("node1", "node", "update", "--availability", "drain", "node2");
        Assert.That(drain.Error, Does.Contain("web.2: stopped; the new task runs on node1"));
        Assert.That((drain.Text, await RunningAsync()), Is.EqualTo(("node2", "node1 node1")));
        await lab.AnswerersAsync("http://10.77.0.11:8080/", 2);
    }
}
