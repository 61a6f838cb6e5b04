using System.Net;

namespace SwarmNet.Netlink.Conntrack;

[TestFixture]
public sealed class ConntrackBatchTests
{
    private static readonly ConntrackTuple Query = new(17, IPAddress.Parse("10.0.0.1"), IPAddress.Parse("10.0.0.9"), 1000, 53);
    private static readonly ConntrackFlow Flow = new(Query, timeoutSeconds: 100);

    [Test]
    public void A_mistake_is_named_and_nothing_of_it_is_written()
    {
        var batch = new ConntrackBatch();
        Refused(() => batch.AddFlow(Flow with { TimeoutSeconds = 0 }), "TimeoutSeconds");
        Refused(() => batch.AddFlow(Flow with { Reply = Flow.Reply with { Source = IPAddress.IPv6Loopback } }), "all IPv4 or all IPv6");
        Refused(() => batch.AddFlow(Flow with { Reply = Flow.Reply with { Protocol = 6 } }), "one protocol");
        Refused(() => batch.AddFlow(Flow with { TcpState = 3 }), "protocol 17");
        Refused(() => batch.DeleteFlow(default), "all IPv4 or all IPv6");
        Refused(() => batch.UpdateFlow(Flow, new ConntrackChange { StatusSet = ConntrackStatus.SourceNat }), "can be set");
        Refused(() => batch.UpdateFlow(Flow, new ConntrackChange { MarkMask = 1 }), "needs a Mark");
        Assert.That(batch.Length, Is.Zero);

        static void Refused(Action write, string message) => Assert.That(() => write(), Throws.ArgumentException.With.Message.Contains(message));
    }

    [Test]
    public void Writing_allocates_nothing()
    {
        var batch = new ConntrackBatch();
        ConntrackFlow translated = Flow with { Reply = Flow.Reply with { SourcePort = 5353 }, Id = 7 };
        Assert.That(AllocationMeter.SmallestOf(rounds: 5, () =>
        {
            batch.Clear();
            batch.AddFlow(translated).UpdateFlow(translated, new ConntrackChange { Mark = 1, TimeoutSeconds = 5 }).DeleteFlow(translated);
        }), Is.Zero);
    }
}
