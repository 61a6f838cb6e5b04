using System.Globalization;

namespace SwarmNet.Cluster.Tests;

/// <summary>Promotions and demotions that overtake each other, on three healthy hosts.</summary>
[Category("Kernel")]
[Category("Long")]
[NonParallelizable]
public sealed class RoleChangeTests
{
    private static readonly string[] s_hosts = ["node1", "node2", "node3"];

    /// <summary><c>SWARMNET_ROLE_ROUNDS</c> is the number of rounds.</summary>
    [Test]
    public async Task Alternating_promotions_and_demotions_end_with_a_leader()
    {
        var rounds = int.Parse(Environment.GetEnvironmentVariable("SWARMNET_ROLE_ROUNDS") ?? "500", CultureInfo.InvariantCulture);
        await using var lab = await LabHarness.SwarmAsync(s_hosts.Length, "rounds");
        var refused = 0;
        for (var round = 1; round <= rounds; round++)
        {
            foreach (var command in (string[])["promote", "demote"])
            {
                // A node may have changed since the command read it, or may not have its vote yet.
                if ((await lab.DockerAsync("node1", "node", command, "node2", "node3")).ExitCode != 0)
                {
                    refused++;
                    await LabHarness.UntilAsync(
                        async () => (await lab.DockerAsync("node1", "node", "ls")).ExitCode == 0, "there is a leader");
                }

                await Task.Delay(TimeSpan.FromSeconds(1));
            }

            if (round % 25 == 0)
            {
                await TestContext.Progress.WriteLineAsync($"{DateTime.UtcNow:HH:mm:ss} {round} rounds, {refused} commands refused");
            }
        }

        await SettleAsync(lab, "promote", isManager: true);
        await SettleAsync(lab, "demote", isManager: false);
        Assert.That(refused, Is.LessThan(rounds), "half of the commands were refused");
        foreach (var host in s_hosts)
        {
            var log = await File.ReadAllLinesAsync(Path.Combine(lab.Folder, host, "daemon.log"));
            Assert.That(log.Where(line => line.Contains("disposed object", StringComparison.Ordinal)), Is.Empty, host);
        }
    }

    private static async Task SettleAsync(LabHarness lab, string command, bool isManager)
    {
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync("node1", "node", command, "node2", "node3")).ExitCode == 0, $"the leader takes {command}");
        await LabHarness.UntilAsync(
            async () => await lab.NodesAsync("node1") is { Length: 3 } nodes && nodes.Count(node => node.EndsWith(
                " Ready Reachable", StringComparison.Ordinal)) == (isManager ? 2 : 0),
            "the leader shows the roles");
        await lab.LeaderAsync("node1");
        foreach (var host in s_hosts[1..])
        {
            await LabHarness.UntilAsync(
                async () => (await lab.NodesAsync(host)).Length == (isManager ? 3 : 0)
                    && Directory.Exists(Path.Combine(lab.Folder, host, "state", "swarm", "raft")) == isManager,
                $"{host} has followed {command}");
        }
    }
}
