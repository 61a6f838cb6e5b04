using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public sealed class ReservationScoreTests
{
    [TestCase(2000, -500, -250)]
    [TestCase(1, -500, -1)]
    [TestCase(6000, -500, -499)]
    [TestCase(8000, -1000, -999)]
    [TestCase(2000, 0, 0)]
    [TestCase(2000, 200, 0)]
    public void It_falls_by_the_share_stays_above_the_daemons_and_never_rises(long reserved, int daemon, int score) =>
        Assert.That(OomScore.OfReservation(reserved, hostBytes: 8000, daemon), Is.EqualTo(score));
}
