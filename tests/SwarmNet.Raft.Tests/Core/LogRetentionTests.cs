namespace SwarmNet.Raft.Tests;

/// <summary>
/// What a leader keeps of its log for member 3, which has entries 1 and 2 of 101 when a snapshot with a tail of 10 is taken.
/// </summary>
public class LogRetentionTests
{
    private const int ElectionTicks = 10;
    private const int EntryBytes = 100;

    private CoreDriver _leader = null!;

    private ulong OldestKnown => (ulong)Enumerable.Range(0, 102).First(index => _leader.Core.TryGetTerm((ulong)index, out _));

    [SetUp]
    public void Write_while_one_member_lags()
    {
        _leader = new CoreDriver(1, [1, 2, 3]);
        _leader.Core.MaxRetainedBytes = 1 << 20;
        _leader.ElectLeader();
        _leader.Acknowledge(3);
        for (int i = 0; i < 100; i++)
        {
            _leader.Core.Propose(new byte[EntryBytes - 64], out _);
        }

        _leader.Drain();
        _leader.Acknowledge(2);
    }

    [Test]
    public void Entries_stay_until_the_member_that_makes_progress_has_them()
    {
        Acknowledge(2);
        TakeSnapshot();
        Assert.That(OldestKnown, Is.EqualTo(2));
        Acknowledge(50);
        Pass(1);
        Assert.That(OldestKnown, Is.EqualTo(50));
        Acknowledge(101);
        Pass(1);
        Assert.That(OldestKnown, Is.EqualTo(91));
    }

    [Test]
    public void A_member_that_stopped_while_it_was_up_to_date_holds_nothing()
    {
        TakeSnapshot();
        Assert.That(OldestKnown, Is.EqualTo(91));
    }

    [TestCase(false, 10)]
    [TestCase(true, 50)]
    public void A_dead_or_stalled_member_loses_its_entries(bool answersHeartbeats, int timeouts)
    {
        Acknowledge(2);
        TakeSnapshot();
        Pass((timeouts * ElectionTicks) - 1, answersHeartbeats);
        Assert.That(OldestKnown, Is.EqualTo(2));
        Pass(1, answersHeartbeats);
        Assert.That(OldestKnown, Is.EqualTo(91));
    }

    [TestCase(89, 2, 0)]
    [TestCase(88, 91, 3)]
    public void A_member_beyond_the_limit_holds_nothing_and_is_named(int limitEntries, int oldest, int outrun)
    {
        _leader.Core.MaxRetainedBytes = limitEntries * EntryBytes;
        Acknowledge(2);
        TakeSnapshot();
        Assert.That((OldestKnown, _leader.Core.OutrunMember), Is.EqualTo(((ulong)oldest, (ulong)outrun)));
    }

    [Test]
    public void A_former_leader_keeps_nothing()
    {
        Acknowledge(2);
        TakeSnapshot();
        _leader.Step(new RaftMessage { Type = RaftMessageType.Heartbeat, From = 2, Term = _leader.Core.Term + 1 });
        _leader.Core.Tick();
        Assert.That(OldestKnown, Is.EqualTo(91));
    }

    private void TakeSnapshot() => _leader.Core.SnapshotTaken(101, keepEntries: 10);

    private void Acknowledge(ulong index) =>
        _leader.Step(new() { Type = RaftMessageType.AppendEntriesResponse, From = 3, Term = _leader.Core.Term, LogIndex = index });

    private void Pass(int ticks, bool answersHeartbeats = true)
    {
        RaftMessage answer = new() { Type = RaftMessageType.HeartbeatResponse, From = 2, Term = _leader.Core.Term };
        for (int i = 0; i < ticks; i++)
        {
            _leader.Core.Tick();
            _leader.Step(answer);
            _leader.Step(answer with { From = answersHeartbeats ? 3ul : 2 });
        }
    }
}
