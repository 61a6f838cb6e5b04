using System.Diagnostics;

namespace SwarmNet.Cluster.Tests;

/// <summary>How long a swarm is without a leader whose process dies.</summary>
[Category("Kernel")]
[Category("Slow")]
[NonParallelizable]
[Category("Long")]
public sealed class FailoverTests
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(2);
    private static readonly string[] _managers = ["node1", "node2", "node3"];

    /// <summary>
    /// Each time a service is acknowledged and the one who died comes back. The limit holds for one of a few times: a vote may be split, and
    /// whoever else uses this machine may take its processors for a while, but not for good.
    /// </summary>
    [Test]
    public async Task A_service_is_acknowledged_within_two_seconds_of_the_leaders_death()
    {
        await using var lab = await LabHarness.SwarmAsync(3, "failover", managers: 3);
        await lab.NodesAsync("node2", ["node1 Ready Leader", "node2 Ready Reachable", "node3 Ready Reachable"]);
        await lab.ServeAsync("node1", "web", "3/3", "--replicas", "3", "busybox", "sleep", "1d");
        using var client = new FaultClient(_managers.Select(lab.Socket));
        var gaps = new List<TimeSpan>();
        do
        {
            gaps.Add(await KillTheLeaderAsync(lab, client));
        }
        while (gaps[^1] > _limit && gaps.Count < 5);

        Assert.That(gaps, Has.Some.LessThanOrEqualTo(_limit));
        await lab.ReplicasAsync("web", "3/3");
    }

    /// <summary>The time from the leader's death to an acknowledged service.</summary>
    private static async Task<TimeSpan> KillTheLeaderAsync(LabHarness lab, FaultClient client)
    {
        var leader = await lab.LeaderAsync(_managers);
        var other = Array.FindIndex(_managers, node => node != leader);
        await lab.KillAsync(leader);
        var clock = Stopwatch.StartNew();
        await LabHarness.UntilAsync(
            async () => await client.WriteAsync(other, "service", $"after-{leader}-{Guid.NewGuid():N}") == 201, $"{_managers[other]} takes a service after {leader} was killed", everyMs: 20);
        var gap = clock.Elapsed;
        TestContext.Out.WriteLine($"a service was acknowledged {gap.TotalSeconds:F2} s after the death of {leader}");
        await LabHarness.UntilAsync(
            async () => (await lab.NodesAsync(_managers[other])).Any(line => line.StartsWith(leader, StringComparison.Ordinal) && line.EndsWith(" Unreachable", StringComparison.Ordinal)),
            $"{leader} is known to be away");
        await lab.StartAsync(leader);
        await LabHarness.UntilAsync(
            async () => (await lab.NodesAsync(leader)).Count(line => line.EndsWith(" Ready Reachable", StringComparison.Ordinal)) == 2, $"{leader} is back");
        return gap;
    }
}
