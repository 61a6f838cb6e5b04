using SwarmNet.Agent.Network;

namespace SwarmNet.Agent.Tests.Network;

public sealed class RouteReportTests
{
    [Test]
    public void Routes_that_keep_changing_are_told_once_in_a_lifetime()
    {
        var (time, reads) = (new Clock(), 0);
        var report = new RouteReport(() => [$"10.{++reads}.0.0/16"], time);
        Assert.That(report.Current(), Is.EqualTo(new[] { "10.1.0.0/16" }));
        time.Ticks += RouteReport.Lifetime.Ticks - 1;
        Assert.That(report.Current(), Is.EqualTo(new[] { "10.1.0.0/16" }));
        time.Ticks++;
        Assert.That(report.Current(), Is.EqualTo(new[] { "10.2.0.0/16" }));
    }

    private sealed class Clock : TimeProvider
    {
        public long Ticks { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Ticks;
    }
}
