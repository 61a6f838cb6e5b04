using SwarmNet.EngineApi.Events;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
internal sealed class DeadNodeEventTests
{
    [TestCase("down for 24 h", "down for 24 h")]
    [TestCase("", null)]
    public void The_event_of_a_removal_has_a_reason_unless_somebody_asked_for_it(string stored, string? told)
    {
        var change = new StoreEvent(StoreEventKind.Removed, new Node { Id = "a", RemovalReason = stored }, null);
        var happened = new TroubleEvents().Explain(SwarmEvents.Of(change, DateTimeOffset.UnixEpoch), change, StoreView.Empty, DateTimeOffset.UnixEpoch)!;
        Assert.That((happened.Action, happened.Attributes.GetValueOrDefault("reason")), Is.EqualTo(("remove", told)));
    }
}
