namespace SwarmNet.Cluster.Tests.Upgrades;

/// <summary>Three managers and two workers of a release below the floor, with a protected volume and a project.</summary>
[Category("Kernel")]
[Category("Long")]
[NonParallelizable]
public sealed class JointUpgradeTests
{
    private const string BothWays = "Upgrade it to build 1815 first, or stop all nodes and upgrade them together";

    private static readonly string[] s_hosts = ["node1", "node2", "node3", "node4", "node5"];

    private LabHarness _lab = null!;
    private string _old = "";

    [Test]
    public async Task A_stopped_swarm_starts_with_its_data_and_a_host_that_was_left_out_is_refused([Values] bool leavesHostsOut)
    {
        _old = await EarlierRelease.BuildBelowFloorAsync();
        await using var lab = _lab = await LabHarness.UpOfReleaseAsync(_old, s_hosts.Length, "joint");
        using var project = new DeployedProject(lab);
        try
        {
            var ledger = await DeployAsync(project);
            if (leavesHostsOut)
            {
                await AssertOneNewManagerIsToldAsync();
            }

            string[] leftOut = leavesHostsOut ? ["node3", "node5"] : [];
            await UpgradeTogetherAsync([.. s_hosts.Except(leftOut)]);
            await AssertRefusedAsync(leftOut);
            await UpgradeTogetherAsync(leftOut);

            await AwaitAllReadyAsync();
            await ledger.AssertRestartedAsync();
            await ledger.MoveAsync();
            await project.AssertRestartedAsync();
            await project.AssertGoesOnAsync();
            await LabHarness.UntilAsync(async () => (await lab.SwarmAsync("node1", "doctor")).ExitCode == 0, "the doctor finds no error");
        }
        catch
        {
            await lab.ReportAsync();
            throw;
        }
    }

    private async Task<ProtectedLedger> DeployAsync(DeployedProject project)
    {
        await _lab.InitAsync(s_hosts.Length, managers: 3);
        (await _lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "demo")).Ok();
        foreach (var name in (string[])["web", "client"])
        {
            await _lab.ServeAsync("node1", name, "5/5", "--mode", "global", "--network", "demo", "busybox", "sleep", "1d");
        }

        var ledger = new ProtectedLedger(_lab);
        await ledger.CreateAsync(_old);
        Assert.That((await _lab.SwarmAsync("node1", "volume", "move", "ledger", "node2")).Error, Does.Contain(BothWays));
        await project.CreateAsync(_old);
        return ledger;
    }

    /// <summary>It does not follow the old leader, and can go back.</summary>
    private async Task AssertOneNewManagerIsToldAsync()
    {
        (await _lab.LabAsync(60, "stop", "node3")).Ok();
        await _lab.StartAsync("node3");
        await LabHarness.UntilAsync(
            async () => (await _lab.SwarmAsync("node3", "node", "ls")).Error.Contains(BothWays), "the new manager names both ways");
        (await _lab.LabAsync(60, "stop", "node3")).Ok();
        (await CommandResult.RunAsync(_old, ["lab", "start", "--name", _lab.Name, "node3"])).Ok();
        await AwaitAllReadyAsync();
    }

    private async Task UpgradeTogetherAsync(string[] hosts)
    {
        foreach (var host in hosts)
        {
            (await _lab.LabAsync(60, "stop", "--power-off", host)).Ok();
        }

        foreach (var host in hosts)
        {
            await _lab.StartAsync(host);
        }
    }

    private async Task AssertRefusedAsync(string[] hosts)
    {
        foreach (var host in hosts)
        {
            var state = host == "node3" ? $"{host} Down Unreachable" : $"{host} Down";
            await LabHarness.UntilAsync(async () => (await _lab.NodesAsync("node1")).Contains(state), state);
            await LabHarness.UntilAsync(
                async () => (await _lab.SwarmAsync("node1", "why", host)).Output.Contains(BothWays), $"why names both ways for {host}");
        }
    }

    private async Task AwaitAllReadyAsync()
    {
        await LabHarness.UntilAsync(
            async () => (await _lab.NodesAsync("node1"))
                .Count(line => line.Split(' ') is [_, "Ready"] or [_, "Ready", "Leader" or "Reachable"]) == s_hosts.Length,
            "all nodes are ready and all managers reachable");
        await _lab.ReplicasAsync("web", "5/5");
        await _lab.ReplicasAsync("client", "5/5");
    }
}
