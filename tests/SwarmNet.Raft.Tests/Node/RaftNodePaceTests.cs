namespace SwarmNet.Raft.Tests;

internal sealed class RaftNodePaceTests
{
    [Test, CancelAfter(30_000)]
    public async Task An_only_member_ticks_slowly_once_its_status_is_current_and_until_it_has_a_peer(CancellationToken cancellationToken)
    {
        ManualTicks time = new();
        await using NodeCluster cluster = new(cancellationToken) { Time = time };
        RaftNodeOptions options = cluster.Options(1, bootstrap: true, [1]);
        await cluster.StartAsync(1, options);
        RaftNode node = await cluster.LeadAsync(1);
        for (int round = 0; round < 5; round++)
        {
            ulong index = await node.ProposeAsync("write"u8.ToArray(), cancellationToken);
            Drain();
            Assert.That(time.Period, Is.EqualTo(options.TickInterval), "work brings back the usual pace");
            int ticks = 0;
            for (; time.Period == options.TickInterval; ticks++)
            {
                Tick();
            }

            Assert.That(ticks, Is.LessThan(15));
            Assert.That(node.Status.AppliedIndex, Is.EqualTo(index));
        }

        await node.ChangeMembershipAsync([new(MembershipChangeType.AddLearner, 2)], cancellationToken);
        for (int tick = 0; tick < 10; tick++)
        {
            Tick();
        }

        Assert.That(time.Period, Is.EqualTo(options.TickInterval));

        void Drain() => Assert.That(SpinWait.SpinUntil(() => node.IsDrained, 20_000), Is.True);

        void Tick()
        {
            time.Tick();
            Drain();
        }
    }
}
