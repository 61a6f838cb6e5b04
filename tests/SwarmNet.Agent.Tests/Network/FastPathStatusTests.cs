using SwarmNet.Agent.Network;
using SwarmNet.Overlay.Acceleration;

namespace SwarmNet.Agent.Tests.Network;

public sealed class FastPathStatusTests
{
    [Test]
    public void Traffic_has_the_share_and_the_reasons_since_the_last_reading()
    {
        FastPathStatistics start = Reading(fast: 9_990, lease: 9, otherLink: 1), later = Reading(9_990, lease: 8, otherLink: 501);
        Assert.That(FastPathStatus.Describe(null, start), Is.EqualTo("99.9% of 10,000 recent tunnel packets"));
        Assert.That(FastPathStatus.Describe(start, start), Is.EqualTo("no recent tunnel packets"));
        Assert.That(FastPathStatus.Describe(start, later),
            Is.EqualTo("0% of 500 recent tunnel packets; 100% used another link, were fragmented or were dropped"));
    }

    private static FastPathStatistics Reading(ulong fast, ulong lease, ulong otherLink) =>
        new(fast, new Dictionary<FastPathMiss, ulong> { [FastPathMiss.Lease] = lease, [FastPathMiss.OtherLink] = otherLink });
}
