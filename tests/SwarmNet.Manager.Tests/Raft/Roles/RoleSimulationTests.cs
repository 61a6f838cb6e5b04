using SwarmNet.Testing;

namespace SwarmNet.Manager.Raft.Roles;

/// <summary>
/// The leader never counts a voter that has discarded its state, and when the faults end the swarm has a leader and the desired roles.
/// <c>SWARMNET_ROLE_SEEDS</c> is the number of runs of each test.
/// </summary>
[TestFixture]
public sealed class RoleSimulationTests
{
    private static int Runs => TestSeed.Count(50, "SWARMNET_ROLE_SEEDS");

    [Test]
    public void Role_changes_keep_the_quorum() => AssertHolds(seed => new SimulatedSwarm(seed, _ => false, _ => false));

    [Test]
    public void Role_changes_keep_the_quorum_under_leaders_of_an_earlier_release() =>
        AssertHolds(seed => new SimulatedSwarm(seed, isOldMember: _ => false, isOldLeader: _ => true));

    [Test]
    public void Role_changes_keep_the_quorum_with_a_node_of_an_earlier_release([Values(1, 2)] int old) =>
        AssertHolds(seed => new SimulatedSwarm(seed, isOldMember: host => host == old, isOldLeader: host => host == old));

    [Test]
    public void Without_the_confirmation_and_the_leaders_check_a_voter_discards_its_state()
    {
        var violations = Enumerable.Range(TestSeed.Next(), 2000).Select(seed => new SimulatedSwarm(seed, _ => true, _ => true).Run());
        Assert.That(violations.Any(violation => violation?.Contains("has discarded its state", StringComparison.Ordinal) == true), Is.True);
    }

    private static void AssertHolds(Func<int, SimulatedSwarm> create)
    {
        var demotions = 0;
        foreach (var seed in Enumerable.Range(TestSeed.Next(), Runs))
        {
            var swarm = create(seed);
            if (swarm.Run() is { } violation)
            {
                Assert.Fail($"seed {seed}: {violation}\n{swarm.Trace}");
            }

            demotions += swarm.Demotions;
        }

        TestContext.Out.WriteLine($"{demotions} demotions");
        Assert.That(demotions, Is.GreaterThan(Runs / 2), "completed demotions");
    }
}
