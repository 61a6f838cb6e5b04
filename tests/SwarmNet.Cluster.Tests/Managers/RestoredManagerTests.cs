namespace SwarmNet.Cluster.Tests;

/// <summary>One of three managers starts on an older copy of its folder, as after the rollback of a virtual machine.</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class RestoredManagerTests
{
    [Test]
    public async Task It_keeps_the_old_log_and_gets_the_state_from_the_others()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "restored", managers: 3);
        var folder = Path.Combine(lab.Folder, "node3", "state", "swarm");
        await lab.KillAsync("node3");
        (await CommandResult.RunAsync("cp", ["-a", folder, $"{folder}.backup"])).Ok();
        await lab.StartAsync("node3");
        (await lab.SwarmAsync("node1", "network", "create", "-d", "overlay", "later")).Ok();
        await UntilItHasTheNetworkAsync();
        await lab.KillAsync("node3");
        Directory.Move(folder, $"{folder}.current");
        Directory.Move($"{folder}.backup", folder);

        await lab.StartAsync("node3");

        await UntilItHasTheNetworkAsync();
        await lab.NodesAsync("node3", ["node1 Ready Leader", "node2 Ready Reachable", "node3 Ready Reachable"]);
        Assert.That(Directory.GetDirectories(folder, "raft.outdated-*"), Has.Length.EqualTo(1));

        Task UntilItHasTheNetworkAsync() => LabHarness.UntilAsync(
            async () => (await lab.DockerAsync("node3", "network", "inspect", "later")).ExitCode == 0, "node3 has the network");
    }
}
