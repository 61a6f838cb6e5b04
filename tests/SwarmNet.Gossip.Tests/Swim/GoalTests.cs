using SwarmNet.Gossip.Simulator;

namespace SwarmNet.Gossip.Tests.Swim;

/// <summary>What the profile Fast promises, in virtual seconds.</summary>
public sealed class GoalTests
{
    [TestCase(1000)]
    [TestCase(10_000, Category = "Slow")]
    public void An_update_beats_the_published_curve_and_a_death_is_known_within_five_seconds(int size)
    {
        var pool = Pool(size, GossipProfile.Fast);
        var suspected = new HashSet<string>();
        pool.Changed += (observer, change) => _ = change.Kind == MemberEventKind.Suspected && suspected.Add(change.Member.Name);
        pool.Running.Take(size / 100).ToList().ForEach(node => node.BlockedUntil = TimeSpan.FromSeconds(0.3));
        var (bytes, update, death) = (pool.Bytes(2), pool.Update(), pool.Death());
        TestContext.Out.WriteLine($"{size} members: {bytes:0} B for each and second; update {update} s; death {death} s; {suspected.Count - 1} others suspected");
        Assert.That(update, Is.LessThan(Experiments.PublishedCurve(size, pool.Loss)));
        Assert.That(death, Is.LessThan(5));
        Assert.That(pool.Running.Select(node => node.Members.LiveCount), Is.All.EqualTo(size - 1));
    }

    [Test]
    public void A_thousand_members_send_less_than_with_the_LAN_profile() =>
        Assert.That(Pool(1000, GossipProfile.Fast).Bytes(15), Is.LessThan(Pool(1000, GossipProfile.Lan).Bytes(15)));

    [Test]
    public void Slow_members_have_healthy_ones_declared_dead_only_without_Lifeguard()
    {
        Assert.That((Failed(GossipProfile.Fast), Failed(GossipProfile.Lan)), Is.EqualTo((0, 0)));
        Assert.That(Failed(GossipProfile.Lan with { AwarenessMax = 1, SuspicionMaxMultiplier = 1 }), Is.GreaterThan(10));

        static int Failed(GossipProfile profile) => Pool(50, profile).FalseAccusations(slow: 4, blockedSeconds: 16, seconds: 48).Failed;
    }

    [Test]
    public void Loss_kills_nobody()
    {
        var pool = Pool(50, GossipProfile.Fast);
        pool.Loss = 0.1;
        pool.Changed += (_, change) => Assert.That(change.Kind, Is.Not.EqualTo(MemberEventKind.Failed));
        pool.Run(TimeSpan.FromMinutes(2));
    }

    [Test]
    public void Digests_bring_what_gossip_has_missed_long_before_the_regular_exchange()
    {
        var pool = Pool(200, GossipProfile.Fast);
        pool.Nodes[0].Members.Set(pool.Nodes[1].Self with { Incarnation = 0 });
        Assert.That(pool.UntilAgreed(), Is.InRange(0.001, 10));
    }

    private static SimulatedPool Pool(int size, GossipProfile profile)
    {
        var pool = SimulatedPool.Formed(size, TestSeed.Next(), profile);
        pool.Loss = 0.01;
        return pool;
    }
}
