namespace SwarmNet.Raft.Tests;

public class RaftNodeReadTests
{
    [Test, CancelAfter(30_000)]
    public async Task A_read_anywhere_sees_every_write_that_was_acknowledged_before(CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken) { Time = new ManualTicks() };
        await cluster.StartAsync(1, 2, 3);
        await cluster.LeaderAsync();
        for (int i = 0; i < 20; i++)
        {
            ulong written = await cluster.WriteAsync($"{i}");
            foreach ((ulong id, RaftNode node) in cluster.Nodes)
            {
                Assert.That(await node.ReadIndexAsync(cancellationToken), Is.GreaterThanOrEqualTo(written));
                Assert.That(cluster.Machines[id].Applied[written], Is.EqualTo($"{i}"));
            }
        }

        ulong[] many = await Task.WhenAll(Enumerable.Range(0, 500).Select(_ => cluster.Nodes[2].ReadIndexAsync(cancellationToken).AsTask()));
        Assert.That(many, Is.All.GreaterThan(20));
    }

    [Test, CancelAfter(30_000)]
    public async Task Without_a_majority_a_read_fails_in_time_and_says_what_is_missing(CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken);
        await cluster.StartAsync(1, 2, 3);
        RaftNode leader = await cluster.LeaderAsync();
        foreach (ulong id in new ulong[] { 1, 2, 3 }.Where(id => id != leader.Status.NodeId))
        {
            await cluster.StopAsync(id);
        }

        Assert.That(
            async () => await leader.ReadIndexAsync(cancellationToken),
            Throws.InstanceOf<RaftUnavailableException>().With.Message.Contains("a majority must run and be reachable"));
    }

    [Test, CancelAfter(30_000)]
    public async Task A_read_of_entries_that_do_not_arrive_fails_in_time(CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken) { Time = new ManualTicks() };
        await cluster.StartAsync(1, 2, 3);
        RaftNode leader = await cluster.LeaderAsync();
        RaftNode follower = cluster.Nodes.Values.First(node => node != leader);
        cluster.Network.Drops = message => message.To == follower.Status.NodeId && !message.Entries.IsEmpty;
        ulong written = await leader.ProposeAsync("x"u8.ToArray(), cancellationToken);
        Task<ulong> read = follower.ReadIndexAsync(cancellationToken).AsTask();
        await Assert.ThatAsync(() => cluster.TickDuringAsync(read), Throws.InstanceOf<RaftUnavailableException>());

        cluster.Network.Drops = null;
        await cluster.UntilAsync(() => cluster.Machines[follower.Status.NodeId].Applied.ContainsKey(written), "the entry arrives");
        await follower.ReadIndexAsync(cancellationToken);
    }

    [Test, CancelAfter(30_000)]
    public async Task A_read_that_waits_while_the_leader_changes_is_asked_again(CancellationToken cancellationToken)
    {
        await using NodeCluster cluster = new(cancellationToken) { Time = new ManualTicks() };

        // The reader has a clock of its own, so that a slow election does not use up the time of its read.
        ManualTicks readerTime = new();
        ulong[] voters = [1, 2, 3];
        await cluster.StartAsync(1, cluster.Options(1, bootstrap: true, voters));
        await cluster.StartAsync(2, cluster.Options(2, bootstrap: true, voters));
        RaftNodeOptions options = cluster.Options(3, bootstrap: true, voters) with { TimeProvider = readerTime };
        RaftNode follower = await cluster.StartAsync(3, options);
        RaftNode leader = await cluster.LeadAsync(1);
        ulong written = await cluster.WriteAsync("x");

        // Only the second node can campaign, and it needs the whole log to win.
        await cluster.Nodes[2].ReadIndexAsync(cancellationToken);
        cluster.Network.Detach(1);
        Task<ulong> read = follower.ReadIndexAsync(cancellationToken).AsTask();
        await cluster.TickAsync();
        follower.PeerUnreachable(1);
        await cluster.UntilAsync(() => follower.Status.LeaderId == 2, "the second node leads");
        for (int i = 0; i < options.ElectionTicks; i++)
        {
            readerTime.Tick();
            await cluster.TickAsync();
        }

        Assert.That(await read, Is.GreaterThanOrEqualTo(written));
        Assert.That(follower.Status.LeaderId, Is.Not.EqualTo(leader.Status.NodeId));
    }

    [Test]
    public async Task Reads_that_wait_when_the_node_is_closed_fail()
    {
        using TempFolder folder = new();
        RaftNode node = await RaftNode.OpenAsync(
            new RaftNodeOptions { Directory = folder, NodeId = 1, Voters = [1, 2], Bootstrap = true }, new RecordingMachine());
        Task<ulong> read = node.ReadIndexAsync().AsTask();
        await node.DisposeAsync();
        Assert.That(async () => await read, Throws.InstanceOf<RaftProposalLostException>());
    }
}
