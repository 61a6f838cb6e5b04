namespace SwarmNet.Cluster.Tests;

/// <summary>Leaving a swarm when things are not as they should be.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed class LeaveTests
{
    [Test]
    public async Task A_node_whose_state_cannot_be_used_says_why_and_can_leave_all_the_same()
    {
        await using var lab = await LabHarness.UpAsync(1, "leave");
        (await lab.SwarmAsync("node1", "init", "--advertise-addr", "10.77.0.11")).Ok();
        (await lab.LabAsync(30, "stop", "node1")).Ok();
        var tasks = Path.Combine(lab.Folder, "node1", "state", "worker");
        Directory.Delete(tasks, recursive: true);
        await File.WriteAllTextAsync(tasks, "not a folder");
        await LeaveAsync(tasks);

        File.Delete(tasks);
        (await lab.SwarmAsync("node1", "init", "--advertise-addr", "10.77.0.11")).Ok();
        (await lab.LabAsync(30, "stop", "node1")).Ok();
        var membership = Path.Combine(lab.Folder, "node1", "state", "swarm", "membership.json");
        await File.WriteAllTextAsync(membership, "");
        await LeaveAsync(membership);

        async Task LeaveAsync(string reason)
        {
            (await lab.LabAsync(30, "start", "node1")).Ok();
            var info = (await lab.SwarmAsync("node1", "info", "--format", "{{.Swarm.LocalNodeState}} {{.Swarm.Error}}")).Ok().Text;
            Assert.That(info, Does.StartWith("error ").And.Contain(reason));
            (await lab.SwarmAsync("node1", "leave", "--force")).Ok();
            Assert.That((await lab.SwarmAsync("node1", "info", "--format", "{{.Swarm.LocalNodeState}}")).Ok().Text, Is.EqualTo("inactive"));
        }
    }

    [Test]
    public async Task A_node_whose_join_was_refused_or_given_up_can_join()
    {
        await using var lab = await LabHarness.UpAsync(2, "rejoin");
        (await lab.SwarmAsync("node1", "init", "--advertise-addr", "10.77.0.11")).Ok();
        var token = (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text;
        var refused = await lab.SwarmAsync("node2", "join", "--token", token[..token.LastIndexOf('-')] + "-0000000000000000000000000", "10.77.0.11:2377");
        Assert.That((refused.ExitCode, refused.Error), Is.EqualTo((1, "Error response from daemon: rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster\n")));

        var joining = lab.SwarmAsync("node2", "join", "--token", token, "10.77.0.99:2377"); // nobody's address
        await LabHarness.UntilAsync(async () => await StateAsync() == "pending", "node2 joins");
        (await lab.SwarmAsync("node2", "leave", "--force")).Ok();
        Assert.That((await joining).Error, Does.Contain("the join was given up"));
        Assert.That(await StateAsync(), Is.EqualTo("inactive"));
        await lab.JoinAsync("node2", token, "10.77.0.11:2377", "worker");

        async Task<string> StateAsync() => (await lab.SwarmAsync("node2", "info", "--format", "{{.Swarm.LocalNodeState}}")).Ok().Text;
    }
}
