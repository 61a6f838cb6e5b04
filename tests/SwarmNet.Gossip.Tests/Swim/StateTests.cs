using SwarmNet.Gossip.Wire;
using static SwarmNet.Gossip.MemberState;
using static SwarmNet.Gossip.Tests.Swim.LoneCore;

namespace SwarmNet.Gossip.Tests.Swim;

/// <summary>The conditions of memberlist's state.go.</summary>
public sealed class StateTests
{
    /// <summary>The states after news with a lower, the same and a higher incarnation.</summary>
    [TestCase(Alive, Suspect, ExpectedResult = "Alive Suspect Suspect")]
    [TestCase(Alive, Dead, ExpectedResult = "Alive Dead Dead")]
    [TestCase(Alive, Left, ExpectedResult = "Alive Left Left")]
    [TestCase(Suspect, Alive, ExpectedResult = "Suspect Suspect Alive")]
    [TestCase(Suspect, Dead, ExpectedResult = "Suspect Dead Dead")]
    [TestCase(Dead, Alive, ExpectedResult = "Dead Dead Alive")]
    [TestCase(Dead, Suspect, ExpectedResult = "Dead Dead Dead")]
    [TestCase(Left, Alive, ExpectedResult = "Left Left Alive")]
    [TestCase(Left, Dead, ExpectedResult = "Left Left Left")]
    public string News_counts_by_its_incarnation(MemberState before, MemberState news) => string.Join(' ', new uint[] { 4, 5, 6 }.Select(incarnation =>
    {
        LoneCore core = new(3);
        core.Hear(before, Peer(1, 5));
        core.Hear(news, Peer(1, incarnation));
        return core[1]!.State;
    }));

    [Test]
    public void Each_change_is_told_once_and_the_gone_are_forgotten()
    {
        LoneCore core = new(3);
        (MemberState, Member)[] life =
            [(Dead, Peer(9)), (Alive, Peer(9)), (Suspect, Peer(9)), (Alive, Peer(9, 2) with { Meta = new byte[1] }), (Dead, Peer(9, 2)), (Alive, Peer(9, 3)), (Left, Peer(9, 3))];
        foreach (var (state, member) in life)
        {
            core.Hear(state, member);
            core.Hear(state, member);
        }

        Assert.That(core.RunUntil(() => core[9] is null), Is.EqualTo(30).Within(0.11));
        Assert.That(string.Join(' ', core.Events.Select(change => change.Kind)), Is.EqualTo("Joined Suspected Recovered Changed Failed Joined Left Forgotten"));
    }

    [Test]
    public void What_is_said_of_this_node_is_refuted_unless_it_leaves([Values] MemberState news)
    {
        LoneCore core = new(3);
        core.Hear(Alive, Peer(0));
        core.Hear(news, Peer(0, 7));
        core.Hear(news, Peer(0, 7));
        Assert.That((core[0]!.State, core[0]!.Incarnation, core.Core.Context.Health), Is.EqualTo((Alive, 8, 1)));
        core.Core.Membership.Leave();
        core.Hear(news, Peer(0, 9));
        Assert.That((core[0]!.State, core[0]!.Incarnation), Is.EqualTo((Left, 8)));
    }

    [TestCase(Alive, 0, false)]
    [TestCase(Suspect, 0, false)]
    [TestCase(Dead, null, false)]
    [TestCase(Dead, 10, false)]
    [TestCase(Dead, 1, true)]
    [TestCase(Left, null, true)]
    public void A_name_moves_to_another_address_when_it_left_or_is_dead_long_enough(MemberState state, int? reclaimSeconds, bool moves)
    {
        LoneCore core = new(3, options => options with { DeadNodeReclaimTime = reclaimSeconds * TimeSpan.FromSeconds(1) });
        core.Hear(state, Peer(1, 5));
        core.RunUntil(() => core.Now > 2);
        core.Events.Clear();
        core.Hear(Alive, Peer(1) with { Address = Peer(8).Address });
        core.Hear(Alive, Peer(1) with { Address = Peer(8).Address });
        Assert.That((core[1]!.Address, core.Events.Single().Kind), Is.EqualTo(moves ? (Peer(8).Address, MemberEventKind.Joined) : (Peer(1).Address, MemberEventKind.Conflict)));
    }

    [TestCase(1, 5, 2, ExpectedResult = true)]
    [TestCase(0, 5, 2, ExpectedResult = false)]
    [TestCase(1, 0, 2, ExpectedResult = false)]
    [TestCase(3, 2, 2, ExpectedResult = false)]
    [TestCase(3, 5, 3, ExpectedResult = false)]
    [TestCase(1, 6, 6, ExpectedResult = false)]
    public bool Any_one_fault_of_its_versions_keeps_a_member_out_but_not_its_pool(byte min, byte max, byte current)
    {
        LoneCore core = new(1);
        var state = MessageWriter.PushPull([Peer(1) with { ProtocolVersion = new(min, max, current) }, Peer(2)], default, isJoin: true);
        Assert.That(core.Core.HandleAnswer(WireStatus.Complete, state.Span), Is.Null);
        Assert.That(core[2], Is.Not.Null);
        return core[1] is not null;
    }

    [Test]
    public void The_dead_of_a_state_are_only_suspected_and_a_cut_state_changes_nothing()
    {
        LoneCore core = new(4);
        var state = MessageWriter.PushPull([Peer(1) with { State = Dead }, Peer(2) with { State = Left }, Peer(8) with { State = Dead }, Peer(9)], default, isJoin: false);
        Assert.That((core.Core.HandleAnswer(WireStatus.Complete, state.Span[..^1]), core.Events.Count), Is.EqualTo(("the state cannot be read", 0)));
        core.Core.HandleAnswer(WireStatus.Complete, state.Span);
        Assert.That(new[] { 1, 2, 8, 9 }.Select(number => core[number]?.State), Is.EqualTo(new MemberState?[] { Suspect, Left, null, Alive }));
    }

    [Test]
    public void Made_up_members_and_metadata_are_bounded()
    {
        LoneCore core = new(1, options => options with { MaxMembers = 5 });
        core.Hear(Alive, Peer(1) with { Meta = new byte[513] });
        Enumerable.Range(2, 20).ToList().ForEach(number => core.Hear(Alive, Peer(number)));
        Assert.That((core[1] is null, core.Core.Context.Members.Count), Is.EqualTo((true, 5)));
    }

    [TestCase(100, 1, 0, 48)]
    [TestCase(100, 2, 0, 22.76)]
    [TestCase(100, 3, 0, 8)]
    [TestCase(100, 9, 0, 8)]
    [TestCase(100, 3, 2, 24)]
    [TestCase(3, 1, 0, 4)]
    public void A_suspicion_is_shorter_by_confirmations_and_longer_by_bad_health(int members, int accusers, int health, double seconds)
    {
        LoneCore core = new(members);
        core.Core.Context.Health = health;
        Enumerable.Range(4, 2 * accusers).ToList().ForEach(twice => core.Hear(Suspect, Peer(1), from: twice / 2));
        Assert.That(core.RunUntil(() => core[1]!.State == Dead), Is.EqualTo(seconds).Within(0.11));
    }

    [Test]
    public void Time_in_which_this_node_stood_still_does_not_count_against_a_suspect()
    {
        LoneCore core = new(3);
        core.Hear(Suspect, Peer(1));
        core.Core.Advance(TimeSpan.FromSeconds(60));
        Assert.That(core.RunUntil(() => core[1]!.State == Dead), Is.EqualTo(64).Within(0.11));
    }
}
