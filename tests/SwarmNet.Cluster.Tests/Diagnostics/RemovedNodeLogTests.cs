namespace SwarmNet.Cluster.Tests;

[Category("Kernel")]
[Category("Long")]
[Parallelizable]
public sealed class RemovedNodeLogTests
{
    [Test]
    public async Task The_logs_of_a_service_are_read_after_one_of_its_nodes_is_removed()
    {
        await using var lab = await LabHarness.SwarmAsync(2, "removed");
        await lab.ServeAsync(
            "node1", "web", "2/2", "--replicas", "2", "--env", "NODE={{.Node.Hostname}}", "busybox", "sh", "-c", "echo $NODE; sleep 1d");
        await LabHarness.UntilAsync(async () => (await LogsAsync()).Lines.Contains("node2"), "the task on node2 has written");

        (await lab.LabAsync(60, "stop", "--power-off", "node2")).Ok();
        await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Down"]);
        (await lab.SwarmAsync("node1", "node", "rm", "node2")).Ok();
        Assert.That((await lab.SwarmAsync("node1", "service", "ps", "-q", "web")).Ok().Lines, Has.Length.EqualTo(3), "its task is listed");
        Assert.That((await LogsAsync()).Ok().Lines, Does.Contain("node1").And.Not.Contain("node2"));

        Task<CommandResult> LogsAsync() => lab.SwarmAsync("node1", "service", "logs", "--raw", "web");
    }
}
