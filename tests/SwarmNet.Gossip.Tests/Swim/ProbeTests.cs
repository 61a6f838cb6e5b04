using SwarmNet.Gossip.Wire;
using static SwarmNet.Gossip.Tests.Swim.LoneCore;
using static SwarmNet.Gossip.Wire.MessageType;

namespace SwarmNet.Gossip.Tests.Swim;

public sealed class ProbeTests
{
    [Test]
    public void A_round_probes_each_live_member_once()
    {
        LoneCore core = new(12);
        core.Hear(MemberState.Dead, Peer(11));
        core.RunUntil(() => core.Receivers(Ping).Count == 10);
        Assert.That(core.Receivers(Ping), Is.EquivalentTo(Enumerable.Range(1, 10)));
    }

    [Test]
    public void A_silent_member_is_pinged_through_three_others_and_by_TCP_then_suspected([Values] bool byTcp)
    {
        LoneCore core = new(10, options => options with { Profile = new() { PingsByTcp = byTcp } }) { Answer = type => type == IndirectPing ? Nack : null };
        Assert.That(core.RunUntil(() => core.Events.Count > 0) - core.Sent[0].At, Is.EqualTo(1).Within(1e-6));
        Assert.That(core.Receivers(IndirectPing), Has.Count.EqualTo(3).And.Unique.And.No.Member(core.Sent[0].To));
        Assert.That((core[core.Sent[0].To]!.State, core.Exchanges.Contains(Ping), core.Core.Context.Health), Is.EqualTo((MemberState.Suspect, byTcp, 0)));
    }

    [Test]
    public void Who_hears_nobody_grows_patient_and_accuses_only_after_the_longest_suspicion()
    {
        LoneCore core = new(10) { Answer = _ => null };
        core.RunUntil(() => core.Events.Count > 0);
        Assert.That(core.Sent.Where(sent => sent.Type == Ping).Select(sent => sent.At - core.Sent[0].At), Is.EqualTo(new[] { 0.0, 1, 5, 12, 20, 28 }).Within(1e-6));
        core.Answer = _ => Ack;
        core.RunUntil(() => core.Core.Context.Health == 0);
    }

    [Test]
    public void A_helper_sends_its_nack_before_the_probe_ends_and_still_passes_a_late_ack_on()
    {
        LoneCore core = new(3);
        core.Hear(MessageWriter.IndirectPing(LoneCore.Buffer, 77, Peer(2), wantsNack: true));
        Assert.That(core.RunUntil(() => core.Sent.Exists(sent => sent is (Nack, 1, 77, _))), Is.EqualTo(0.4));
        core.Hear(MessageWriter.Ack(LoneCore.Buffer, core.Sent[0].SeqNo));
        Assert.That(core.Sent[^1], Is.EqualTo((Ack, 1, 77, 0.4)));
    }

    [Test]
    public void A_probed_suspect_is_told_so_when_the_gossip_about_it_is_over()
    {
        LoneCore core = new(10);
        core.Hear(MemberState.Suspect, Peer(1));
        core.RunUntil(() => core.Core.Outbox.Count == 0);
        core.Sent.Clear();
        core.RunUntil(() => core.Receivers(Ping).Contains(1));
        Assert.That(core.Receivers(Suspect), Is.EqualTo(new[] { 1 }));
    }

    [Test]
    public void A_ping_for_another_name_gets_no_ack_and_broadcasts_ride_on_acks()
    {
        LoneCore core = new(20);
        core.Core.Outbox.Broadcast("news"u8, null);
        core.Hear(MessageWriter.Ping(LoneCore.Buffer, 1, "other"u8));
        core.Hear(MessageWriter.Ping(LoneCore.Buffer, 2, "m0"u8));
        Assert.That(core.Sent.Select(sent => sent.Type), Is.EqualTo(new[] { Compound, Ack, User }));
    }

    [TestCase(5, 4)]
    [TestCase(99, 8)]
    [TestCase(100, 12)]
    public void The_longest_message_has_its_transmissions_three_of_them_at_once(int members, int transmissions)
    {
        LoneCore core = new(members, options => options with { Keyring = new(new byte[16]), Label = "pool", ProtocolVersion = 1, Compress = false });
        core.Core.Outbox.Broadcast(new byte[core.Core.Outbox.MaxUserBytes], null);
        core.RunUntil(() => core.Core.Outbox.Count == 0);
        Assert.That(core.Receivers(User), Has.Count.EqualTo(transmissions).And.Unique);
        Assert.That(core.Sent.Count(sent => sent is (User, _, _, 0)), Is.EqualTo(3));
    }

    [Test]
    public void Digests_that_keep_differing_are_repaired_ever_more_rarely()
    {
        LoneCore core = new(10, options => options with { Profile = GossipProfile.Fast }) { AckDigest = 1 };
        Assert.That(core.RunUntil(() => core.Exchanges.Count > 0), Is.LessThan(1.5));
        core.RunUntil(() => core.Now > 100);
        Assert.That(core.Exchanges, Has.Count.InRange(8, 12));
    }
}
