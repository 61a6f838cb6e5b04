namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Debian's ufw with its default settings.</summary>
[Category("Long")]
[Parallelizable]
public sealed class UfwLayoutTests : FirewallLayoutChecks
{
    [Test]
    public async Task Doctor_prints_the_ufw_command_for_a_closed_port()
    {
        await Lab.UfwAsync("node2", "ufw delete allow 4789/udp");
        var findings = await FirewallFindingsAsync();
        await Lab.UfwAsync("node2", "ufw allow 4789/udp");
        Assert.That(
            findings,
            Is.EqualTo(new[] { ("node2: the chain INPUT of iptables-nft blocks 4789/udp from other nodes", "ufw allow 4789/udp") }));
    }

    [Test]
    public async Task Route_rules_stay_in_force_and_a_default_of_reject_changes_nothing()
    {
        await Lab.UfwAsync("node2", $"ufw default reject routed; ufw route reject proto udp to {Outside} port {ProbedSwarm.Port}");
        try
        {
            await LabHarness.UntilAsync(
                async () => (await Swarm.AskFromTaskAsync("node2", ProbedSwarm.Requests(Outside, ProbedSwarm.Port)))
                    .All(reply => reply.Server is null == reply.Request.StartsWith("udp", StringComparison.Ordinal)),
                "TCP passes and UDP is rejected");

            // Packets that we accept must not be logged as blocked.
            var forward = await RunAsync(Hosts[1], "iptables -S FORWARD");
            Assert.That(forward, Does.Match("(?s)ufw-after-forward.*swgw.*ufw-after-logging-forward"));
        }
        finally
        {
            await Lab.UfwAsync("node2", $"ufw default deny routed; ufw route delete reject proto udp to {Outside} port {ProbedSwarm.Port}");
        }
    }

    private protected override Task PrepareHostAsync(LayoutHost host) =>
        Lab.UfwAsync(host.Name, "ufw allow 2377/tcp; ufw allow 7946; ufw allow 4789/udp; ufw allow 8080; ufw --force enable");

    private protected override Task ReloadAsync(LayoutHost host) => Lab.UfwAsync(host.Name, "ufw reload");
}
