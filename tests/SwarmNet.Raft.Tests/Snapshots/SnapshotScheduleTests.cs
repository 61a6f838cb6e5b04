namespace SwarmNet.Raft.Tests;

public class SnapshotScheduleTests
{
    private const long LargeState = 100_000_000;

    // With its header and check, such an entry takes 100 bytes in the log.
    private static readonly LogEntry s_small = new(1, 1, EntryType.Command, new byte[54]);
    private static readonly RaftNodeOptions s_defaults = new() { Directory = "", NodeId = 1 };

    [TestCase(0, 10_000)]
    [TestCase(1_000_000, 10_000)]
    [TestCase(LargeState, 600_000)]
    public void By_default_snapshots_come_in_proportion_to_the_state(long stateBytes, int entries) =>
        Assert.That(EntriesUntilDue(new SnapshotSchedule(s_defaults with { NodeId = 2 }), stateBytes), Is.EqualTo(entries));

    [TestCase(500)]
    [TestCase(10_000)]
    public void An_interval_that_a_program_has_set_holds_whatever_the_size_of_the_state(int entries)
    {
        Assert.That(EntriesUntilDue(new SnapshotSchedule(s_defaults with { SnapshotEntries = entries }), LargeState), Is.EqualTo(entries));
        Assert.That(EntriesUntilDue(new SnapshotSchedule(s_defaults) { Entries = entries }, LargeState), Is.EqualTo(entries));
    }

    [Test]
    public void The_count_starts_again_only_after_a_snapshot_that_was_written()
    {
        SnapshotSchedule schedule = new(s_defaults);
        EntriesUntilDue(schedule, LargeState);
        schedule.Begin();
        Assert.That(EntriesUntilDue(schedule, LargeState), Is.EqualTo(10_000));
        schedule.Begin();
        schedule.Succeed();
        Assert.That(EntriesUntilDue(schedule, LargeState), Is.EqualTo(600_000));
    }

    [TestCase(49_999, false, false)]
    [TestCase(50_000, false, true)]
    [TestCase(50_000, true, false)]
    public void A_snapshot_is_too_stale_to_send_after_a_twentieth_of_its_size(int entries, bool hasInterval, bool isStale)
    {
        SnapshotSchedule schedule = new(hasInterval ? s_defaults with { SnapshotEntries = 100_000 } : s_defaults);
        for (int i = 0; i < entries; i++)
        {
            schedule.Count(s_small);
        }

        Assert.That(schedule.IsStale(Snapshot(LargeState)), Is.EqualTo(isStale));
    }

    private static SnapshotHeader Snapshot(long bytes) => new(0, 1, 0, 0, RaftMembership.Empty, bytes);

    private static ulong EntriesUntilDue(SnapshotSchedule schedule, long stateBytes)
    {
        SnapshotHeader newest = Snapshot(stateBytes);
        ulong applied = 0;
        for (; !schedule.IsDue(applied, newest); applied++)
        {
            schedule.Count(s_small);
        }

        return applied;
    }
}
