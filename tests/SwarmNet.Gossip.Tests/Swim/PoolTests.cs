using SwarmNet.Gossip.Simulator;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests.Swim;

/// <summary>Small simulated pools, under every profile.</summary>
[TestFixture("Fast")]
[TestFixture("Lan")]
[TestFixture("Wan")]
[TestFixture("Local")]
public sealed class PoolTests(string name)
{
    private readonly GossipProfile _profile = (GossipProfile)typeof(GossipProfile).GetProperty(name)!.GetValue(null)!;
    private readonly List<MemberEventKind> _events = [];

    [Test]
    public void All_who_join_at_once_find_each_other_in_spite_of_loss([Values(2, 3, 10, 40)] int size)
    {
        var pool = Pool(1);
        pool.Loss = 0.1;
        Enumerable.Range(1, size - 1).ToList().ForEach(_ => pool.Start().Join(pool.Nodes[0]));
        pool.Run(TimeSpan.FromSeconds(3));
        pool.Loss = 0;
        pool.UntilAgreed();
        Assert.That(pool.Nodes.Select(node => node.Members.LiveCount), Is.All.EqualTo(size));
    }

    [Test]
    public void A_dead_member_is_found_by_all_and_comes_back_under_its_name([Values(2, 3, 4, 5, 40)] int size)
    {
        var pool = Pool(size);
        Assert.That(pool.Death(), Is.GreaterThan(2.6), "there must be time to refute");
        var host = pool.Nodes.FindIndex(node => node.IsStopped);
        pool.Start(options => options with { Name = pool.Nodes[host].Self.Name }, host).Join(pool.Running.First());
        pool.UntilAgreed();
    }

    [Test]
    public void The_last_one_finds_all_others_dead()
    {
        var pool = Pool(6);
        pool.Nodes[1..].ForEach(node => node.IsStopped = true);
        pool.RunUntil(() => pool.Nodes[0].Members.LiveCount == 1, 150 * _profile.ProbeInterval, "it is alone");
    }

    [Test]
    public void Two_halves_find_each_other_dead_and_unite_again([Values(15, 400)] int seconds)
    {
        Pool(12).Partition(6, seconds * _profile.ProbeInterval.TotalSeconds);
        Assert.That(_events, Has.Member(seconds == 15 ? MemberEventKind.Suspected : MemberEventKind.Forgotten));
    }

    [Test]
    public void A_broken_link_and_a_stall_of_all_raise_no_suspicion()
    {
        var pool = Pool(8);
        pool.IsCut = (from, to) => from == pool.Nodes[0] && to == pool.Nodes[1];
        pool.Latency = TimeSpan.FromMilliseconds(15);
        for (var stall = 0; stall < 50; stall++)
        {
            pool.Nodes.ForEach(node => node.Pause(TimeSpan.FromSeconds(20)));
            pool.Run(TimeSpan.FromSeconds(20) + ((3 + pool.Random.NextDouble()) * _profile.ProbeInterval));
        }

        Assert.That(_events, Is.Empty);
    }

    [Test]
    public void The_largest_incarnations_are_refuted_and_a_goodbye_still_counts([Values("Suspect", "Dead", "Alive")] string type, [Values(1, 3)] int told)
    {
        var pool = Pool(3);
        var victim = pool.Nodes[2];
        foreach (var incarnation in new[] { 1u << 31, (1u << 31) - 1, uint.MaxValue, uint.MaxValue - 1, uint.MaxValue - 2 })
        {
            var lie = victim.Self with { Incarnation = incarnation, Meta = new byte[1] };
            byte[] packet = [.. type == "Alive" ? MessageWriter.Alive(LoneCore.Buffer, lie) : MessageWriter.Accusation(LoneCore.Buffer, Enum.Parse<MessageType>(type), lie, "liar"u8)];
            pool.Nodes[..told].ForEach(node => node.Run(core => core.HandlePacket(packet, default)));
            pool.Run(TimeSpan.FromSeconds(4));
            Assert.That(pool.Nodes.Select(node => node.Members.Find(lie.Key) is { State: MemberState.Alive, Meta.IsEmpty: true }), Is.All.True);
        }

        victim.Run(core => core.Membership.Leave());
        pool.RunUntil(() => victim.Core.Membership.HasLeft, TimeSpan.FromSeconds(2), "the goodbye is sent");
        victim.IsStopped = true;
        pool.RunUntil(() => pool.Running.All(node => node.StateOf(victim) == MemberState.Left), TimeSpan.FromSeconds(1), "all know that it left");
    }

    [Test]
    public void Churn_ends_in_agreement_and_a_seed_plays_it_again()
    {
        var seed = TestSeed.Next();
        var (first, second) = (SimulatedPool.Formed(30, seed, _profile), SimulatedPool.Formed(30, seed, _profile));
        Assert.That((first.Churn(10), first.Bytes), Is.EqualTo((second.Churn(10), second.Bytes)));
    }

    private SimulatedPool Pool(int size)
    {
        var pool = SimulatedPool.Formed(size, TestSeed.Next(), _profile);
        _events.Clear();
        pool.Changed += (_, change) => _events.Add(change.Kind);
        return pool;
    }
}
