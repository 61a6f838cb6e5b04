using System.Collections.Concurrent;
using System.Net;

namespace SwarmNet.Gossip.Tests;

public class DelegateTests
{
    [Test]
    public async Task A_join_merges_members_and_then_the_state_or_is_refused_as_a_whole()
    {
        Recorder recorder = new();
        GossipOptions options = new() { BindAddress = IPAddress.Loopback, Port = 0, State = new Recorder() };
        await using var node = GossipNode.Start(options with { State = recorder, Admission = recorder, Events = recorder });
        await using var foe = GossipNode.Start(options with { Name = "foe" });
        await using var friend = GossipNode.Start(options with { Name = "friend" });
        await Assert.ThatAsync(() => foe.JoinAsync([$"{node.Self.EndPoint}"]), Throws.InstanceOf<GossipException>().With.Message.Contains("not invited"));
        await friend.JoinAsync([$"localhost:{node.Self.EndPoint.Port}"]);
        Assert.That(string.Join("; ", recorder.Calls.Take(2)), Is.EqualTo("Joined friend; 7 bytes, True"));
    }

    [Test, CancelAfter(30_000)]
    public async Task Acks_carry_a_payload_and_the_meter_sees_it_all(CancellationToken cancellationToken)
    {
        ConcurrentDictionary<string, double> measured = [];
        using System.Diagnostics.Metrics.MeterListener meter = new() { InstrumentPublished = (instrument, listener) => listener.EnableMeasurementEvents(instrument) };
        meter.SetMeasurementEventCallback<long>((instrument, value, _, _) => measured.TryAdd(instrument.Name, value));
        meter.SetMeasurementEventCallback<int>((instrument, value, _, _) => measured.TryAdd(instrument.Name, value));
        meter.SetMeasurementEventCallback<double>((instrument, value, _, _) => measured.TryAdd(instrument.Name, value));
        meter.Start();
        Recorder recorder = new();
        await using var one = GossipNode.Start(new() { BindAddress = IPAddress.Loopback, Port = 0, Pings = recorder, Name = "one" });
        await using var two = GossipNode.Start(new() { BindAddress = IPAddress.Loopback, Port = 0, Pings = recorder });
        await two.JoinAsync([$"{one.Self.EndPoint}"], cancellationToken);
        await GossipNodeTests.UntilAsync(() => recorder.Calls.Contains("one acks with 512 bytes"), cancellationToken);
        meter.RecordObservableInstruments();
        Assert.That(measured.Keys, Is.SupersetOf("io member.events probe.duration health.score queued".Split(' ').Select(name => "swarmnet.gossip." + name)));
        Assert.That(measured["swarmnet.gossip.members"], Is.AtLeast(3));
    }

    private sealed class Recorder : IStateDelegate, IAdmissionDelegate, IMemberDelegate, IPingDelegate
    {
        public ConcurrentQueue<string> Calls { get; } = [];

        public int WriteAckPayload(Span<byte> payload) => payload.Length;

        public void OnAck(Member member, TimeSpan roundTrip, ReadOnlySpan<byte> payload) => Calls.Enqueue($"{member.Name} acks with {payload.Length} bytes");

        public ReadOnlyMemory<byte> LocalState(bool isJoin) => new byte[7];

        public void MergeRemoteState(ReadOnlySpan<byte> state, bool isJoin) => Calls.Enqueue($"{state.Length} bytes, {isJoin}");

        public string? Refusal(Member member) => member.Name == "foe" ? "not invited" : null;

        public void OnMemberEvent(MemberEvent change) => Calls.Enqueue($"{change.Kind} {change.Member.Name}");
    }
}
