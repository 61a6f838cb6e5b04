namespace SwarmNet.Cluster.Tests.Isolation;

/// <summary>Hosts with a public and a private card.</summary>
[Category("Kernel")]
[Category("Long")]
public sealed class PublicAddressTests
{
    [Test]
    public async Task Init_on_a_public_address_turns_WireGuard_on_for_each_client()
    {
        await using var lab = await LabHarness.UpAsync(2, "public-init", "own", "two-cards");
        var ours = (await lab.SwarmAsync("node1", "init", "--advertise-addr", "203.0.113.11")).Ok();
        Assert.That(ours.Error, Does.Contain("7945/udp"));
        (await lab.DockerAsync("node2", "swarm", "init", "--advertise-addr", "203.0.113.12")).Ok();
        await IsOnAsync(lab, "node2");

        (await lab.SwarmAsync("node2", "leave", "--force")).Ok();
        (await JoinAsync(lab, "node2", "203.0.113.12")).Ok();
        await IsOnAsync(lab, "node2");
    }

    [Test]
    public async Task A_private_swarm_refuses_a_public_node_until_somebody_has_chosen([Values] bool isOn)
    {
        await using var lab = await LabHarness.UpAsync(3, isOn ? "public-on" : "public-off", "own", "two-cards");
        (await lab.SwarmAsync("node1", "init", "--advertise-addr", "203.0.113.11", "--data-path-addr", "10.78.1.10")).Ok();
        (await JoinAsync(lab, "node2", "203.0.113.12", "--data-path-addr", "10.78.2.10")).Ok();
        Assert.That((await lab.SwarmAsync("node1", "info")).Text, Does.Not.Contain("WireGuard"));

        var refused = await JoinAsync(lab, "node3", "203.0.113.13");
        Assert.That((refused.ExitCode, refused.Error.Contains("`swarm update --wireguard`")), Is.EqualTo((1, true)), refused.Error);
        await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Ready"]);

        (await lab.SwarmAsync("node1", "update", isOn ? "--wireguard" : "--wireguard=false")).Ok();
        (await JoinAsync(lab, "node3", "203.0.113.13")).Ok();
        await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Ready", "node3 Ready"]);
        Assert.That((await lab.SwarmAsync("node1", "doctor")).Text, Does.Not.Contain("clear text"));
        if (isOn)
        {
            await IsOnAsync(lab, "node3");
        }
    }

    private static Task IsOnAsync(LabHarness lab, string node) =>
        LabHarness.UntilAsync(async () => (await lab.SwarmAsync(node, "info")).Lines.Contains("  WireGuard: on"), "WireGuard is on");

    private static async Task<CommandResult> JoinAsync(LabHarness lab, string node, string own, params string[] flags)
    {
        var token = (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text;
        return await lab.SwarmAsync(node, ["join", "--token", token, "--advertise-addr", own, .. flags, "203.0.113.11:2377"]);
    }
}
