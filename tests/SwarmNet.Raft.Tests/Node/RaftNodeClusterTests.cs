using System.Collections.Concurrent;

namespace SwarmNet.Raft.Tests;

public class RaftNodeClusterTests
{
    private static readonly ulong[] s_voters = [1, 2, 3];

    [Test, CancelAfter(30_000)]
    public async Task Three_nodes_elect_replicate_fail_over_and_catch_up_by_snapshot(CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken) { SnapshotEntries = 10, Time = new ManualTicks() };
        await cluster.StartAsync(s_voters);
        RaftNode leader = await cluster.LeaderAsync();
        ulong lostId = leader.Status.NodeId;
        ulong first = await leader.ProposeAsync("first"u8.ToArray(), cancellationToken);
        RaftNode follower = cluster.Nodes.Values.First(node => node != leader);
        Assert.That(
            async () => await follower.ProposeAsync("x"u8.ToArray(), cancellationToken),
            Throws.InstanceOf<RaftNotLeaderException>().With.Property(nameof(RaftNotLeaderException.LeaderId)).EqualTo(lostId));

        await cluster.StopAsync(lostId);
        RaftNode successor = await cluster.LeaderAsync();
        await successor.ReadIndexAsync(cancellationToken);
        Assert.That(cluster.Machines[successor.Status.NodeId].Applied[first], Is.EqualTo("first"));
        for (int i = 0; i < 60; i++)
        {
            await successor.ProposeAsync("more"u8.ToArray(), cancellationToken);
        }

        // Snapshots are written in the background. After this one, none is under way or due while the lost node catches up.
        await successor.TakeSnapshotAsync(cancellationToken);
        await cluster.StartAsync(lostId, cluster.Options(lostId, bootstrap: true, s_voters));
        ulong goal = await successor.ProposeAsync("last"u8.ToArray(), cancellationToken);
        await cluster.UntilAsync(() => cluster.Machines.Values.All(machine => machine.Applied.ContainsKey(goal)), "all have everything");
        Assert.That(cluster.Machines[lostId].Restores, Is.EqualTo(1), "what it missed was compacted");
        Assert.That(cluster.Machines.Values.Select(machine => machine.Applied.Count), Is.All.EqualTo(62));
    }

    [Test, CancelAfter(30_000)]
    public async Task A_leader_that_is_cut_off_reports_its_proposal_as_lost(CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken) { Time = new ManualTicks() };

        // No time passes for the first node, so it does not step down before it hears of its successor.
        await cluster.StartAsync(1, cluster.Options(1, bootstrap: true, s_voters) with { TimeProvider = new ManualTicks() });
        await cluster.StartAsync(2, cluster.Options(2, bootstrap: true, s_voters));
        await cluster.StartAsync(3, cluster.Options(3, bootstrap: true, s_voters));
        RaftNode old = await cluster.LeadAsync(1);
        ulong term = old.Status.Term;
        cluster.Network.Detach(1);
        ConcurrentQueue<RaftStatus> changes = [];
        old.StatusChanged += changes.Enqueue;
        Task<ulong> lost = old.ProposeAsync("never"u8.ToArray(), cancellationToken).AsTask();
        await cluster.UntilAsync(() => cluster.Nodes.Values.Any(node => node != old && node.Status.Role == RaftRole.Leader), "a successor");
        Assert.That(lost.IsCompleted, Is.False);
        cluster.Network.Attach(old);
        await Assert.ThatAsync(() => cluster.TickDuringAsync(lost), Throws.InstanceOf<RaftProposalLostException>());
        await cluster.UntilAsync(() => changes.Any(status => status.Term > term && status.Role == RaftRole.Follower), "the change is told");
        Assert.That(old.Status.Role, Is.EqualTo(RaftRole.Follower));
    }
}
