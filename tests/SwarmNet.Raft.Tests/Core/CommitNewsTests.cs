namespace SwarmNet.Raft.Tests;

/// <summary>When a follower hears that an entry is committed.</summary>
public class CommitNewsTests
{
    [Test]
    public void The_commit_rides_on_the_next_entry_or_heartbeat()
    {
        CoreDriver leader = Leader(eager: false);
        leader.Core.Propose(new byte[1], out ulong first);
        Assert.That(leader.Drain(), Has.Count.EqualTo(2));
        Assert.That(leader.Acknowledge(2).Concat(leader.Acknowledge(3)), Is.Empty, "a write is four messages");
        leader.Core.Propose(new byte[1], out ulong second);
        Assert.That(leader.Drain().Select(static message => message.Commit), Is.EqualTo(new[] { first, first }));
        Assert.That(leader.Acknowledge(2).Concat(leader.Acknowledge(3)), Is.Empty);
        leader.Core.Tick();
        Assert.That(leader.Drain().Select(static message => message.Commit), Is.EqualTo(new[] { second, second }));
    }

    [Test]
    public void An_eager_leader_tells_at_once()
    {
        CoreDriver leader = Leader(eager: true);
        leader.Core.Propose(new byte[1], out ulong index);
        leader.Drain();
        Assert.That(leader.Acknowledge(2).Select(static message => (message.To, message.Commit)), Is.EqualTo(new[] { (2ul, index), (3ul, index) }));
    }

    [Test]
    public void A_follower_that_reads_is_told_without_a_tick_and_once([Values] bool hasAcknowledged)
    {
        CoreDriver leader = Leader(eager: false);
        leader.Core.Propose(new byte[1], out ulong index);
        leader.Drain();
        leader.Acknowledge(2);
        if (hasAcknowledged)
        {
            leader.Acknowledge(3);
        }

        List<RaftMessage> sent = leader.Step(new RaftMessage { Type = RaftMessageType.ReadIndex, From = 3, Term = 1, Context = 9 });
        sent.AddRange(leader.Step(new RaftMessage { Type = RaftMessageType.HeartbeatResponse, From = 2, Term = 1, Context = sent[0].Context }));
        Assert.That(sent.Single(static message => message.Type == RaftMessageType.ReadIndexResponse).LogIndex, Is.EqualTo(index));
        Assert.That(
            sent.Where(message => message.To == 3 && message.Commit == index).Select(static message => message.Type),
            Is.EqualTo(new[] { hasAcknowledged ? RaftMessageType.Heartbeat : RaftMessageType.AppendEntries }));
    }

    private static CoreDriver Leader(bool eager)
    {
        CoreDriver leader = new(new RaftCoreOptions { NodeId = 1, Membership = new RaftMembership([1, 2, 3]), Seed = 1, EagerCommit = eager });
        leader.ElectLeader();
        leader.Acknowledge(2);
        leader.Acknowledge(3);
        return leader;
    }
}
