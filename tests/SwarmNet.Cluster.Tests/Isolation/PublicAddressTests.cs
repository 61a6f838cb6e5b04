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

    [Test]
    public async Task An_upgrade_switches_nothing_and_the_doctor_fails_until_a_remedy_is_run([Values] bool isOn)
    {
        var old = await EarlierRelease.BuildAsync();
        await using var lab = await LabHarness.UpOfReleaseAsync(old, 2, isOn ? "old-on" : "old-off", "two-cards");
        (await lab.SwarmAsync("node1", "init", "--advertise-addr", "203.0.113.11")).Ok();
        (await JoinAsync(lab, "node2", "203.0.113.12")).Ok();
        foreach (var node in (string[])["node1", "node2"])
        {
            (await lab.LabAsync(60, "stop", node)).Ok();
            await lab.StartAsync(node);
            await lab.NodesAsync("node1", ["node1 Ready Leader", "node2 Ready"]);
        }

        string[] remedy = ["update", isOn ? "--wireguard" : "--wireguard=false"];
        var doctor = await lab.SwarmAsync("node1", "doctor");
        Assert.That((doctor.ExitCode, doctor.Output.Contains($"swarm {string.Join(' ', remedy)}`")), Is.EqualTo((1, true)), doctor.Output);
        Assert.That((await lab.SwarmAsync("node1", "info")).Text, Does.Not.Contain("WireGuard"));

        (await lab.SwarmAsync("node1", remedy)).Ok();
        await (isOn ? IsOnAsync(lab, "node2") : Task.CompletedTask);
        Assert.That((await lab.SwarmAsync("node1", "doctor")).Text, Does.Not.Contain("clear text"));
    }

    private static Task IsOnAsync(LabHarness lab, string node) =>
        LabHarness.UntilAsync(async () => (await lab.SwarmAsync(node, "info")).Lines.Contains("  WireGuard: on"), "WireGuard is on");

    private static async Task<CommandResult> JoinAsync(LabHarness lab, string node, string own, params string[] flags)
    {
        var token = (await lab.SwarmAsync("node1", "join-token", "-q", "worker")).Ok().Text;
        return await lab.SwarmAsync(node, ["join", "--token", token, "--advertise-addr", own, .. flags, "203.0.113.11:2377"]);
    }
}
