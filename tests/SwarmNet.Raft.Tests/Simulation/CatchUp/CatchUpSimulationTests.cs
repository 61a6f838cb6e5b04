namespace SwarmNet.Raft.Tests;

/// <summary>A member with a working link catches up at the link's rate. The same checks fail with the rules of release 17ea176a.</summary>
public class CatchUpSimulationTests
{
    [TestCase(30, 6, 2)]
    [TestCase(30, 6, 150)]
    [TestCase(150, 40, 20)]
    [TestCase(100, 100, 2)]
    [TestCase(100, 100, 150)]
    public void A_member_catches_up_under_writes_that_take_a_tenth_of_its_link(int megabytes, int megabits, int roundTrip)
    {
        // With its own message and an answer, a write takes about 250 bytes.
        CatchUpSimulator run = Run(new CatchUpScenario(megabytes, megabits, roundTrip) { WritesPerSecond = Math.Min(megabits * 50, 2000) });
        AssertAtLinkRate(run);
        Assert.That(run.SnapshotsBegun, Has.Count.EqualTo(1));
    }

    [TestCase(50, 6, 2)]
    [TestCase(50, 6, 150)]
    [TestCase(60, 100, 150)]
    public void A_state_that_is_all_in_the_log_travels_at_the_rate_of_the_link(int megabytes, int megabits, int roundTrip) =>
        AssertAtLinkRate(Run(new CatchUpScenario(megabytes, megabits, roundTrip) { IsStateInLog = true, WritesPerSecond = 50 }));

    [Test]
    public void A_transfer_goes_on_where_it_was_after_an_outage()
    {
        CatchUpSimulator run = Run(new CatchUpScenario(150, 40, 150) { WritesPerSecond = 1000, Outage = (19, 22) });
        AssertAtLinkRate(run);
        Assert.That(run.SnapshotsBegun, Has.Count.EqualTo(1));
    }

    [Test]
    public void After_a_long_outage_the_member_gets_the_newest_snapshot_instead_of_the_rest_of_a_useless_one()
    {
        CatchUpSimulator run = Run(new CatchUpScenario(150, 40, 20) { WritesPerSecond = 1000, Outage = (3, 25) });
        Assert.That(run.SnapshotsBegun, Has.Count.EqualTo(2));
        Assert.That(run.BytesRatio, Is.LessThan(1.2));
    }

    [TestCase(30, 6, 150)]
    [TestCase(300, 1000, 1)]
    public void A_member_that_drops_pieces_catches_up_without_a_flood(int megabytes, int megabits, int roundTrip)
    {
        CatchUpSimulator run = Run(new CatchUpScenario(megabytes, megabits, roundTrip) { WritesPerSecond = 300, DropsPieces = true });
        Assert.That(run.BytesRatio, Is.LessThan(1.2));
        Assert.That(run.HasStarvedHeartbeats, Is.False);
    }

    [Test]
    public void With_the_old_retention_a_member_gets_one_snapshot_after_another()
    {
        CatchUpSimulator run = new(new CatchUpScenario(150, 40, 20) { WritesPerSecond = 1000, HasOldRetention = true });
        Assert.That(run.Run(), Is.False);
        Assert.That(run.SnapshotsBegun, Has.Count.GreaterThan(5));
    }

    [TestCase(false)]
    [TestCase(true)]
    public void With_the_old_sending_a_slow_link_is_flooded(bool isStateInLog)
    {
        CatchUpSimulator run = Run(new CatchUpScenario(30, 6, 2) { HasOldSending = true, IsStateInLog = isStateInLog });
        Assert.That(run.BytesRatio, Is.GreaterThan(1.2));
        Assert.That(run.HasStarvedHeartbeats);
    }

    private static CatchUpSimulator Run(CatchUpScenario scenario)
    {
        CatchUpSimulator run = new(scenario);
        Assert.That(run.Run(), $"the member did not catch up: {run}");
        TestContext.Out.WriteLine(run);
        return run;
    }

    private static void AssertAtLinkRate(CatchUpSimulator run)
    {
        Assert.That(run.TimeRatio, Is.LessThan(1.5));
        Assert.That(run.BytesRatio, Is.LessThan(1.2));
        Assert.That(run.HasStarvedHeartbeats, Is.False);
    }
}
