namespace SwarmNet.Manager.Dispatcher;

public sealed class HeartbeatSlotsTests
{
    [TestCase(100, 10)]
    [TestCase(5_000, 500)]
    [TestCase(86_400_000, 500)]
    public void Heartbeats_meet_in_slots_and_keep_the_period_on_average(int periodMs, int spreadMs)
    {
        var (random, period) = (new Random(1), TimeSpan.FromMilliseconds(periodMs));
        var beats = Enumerable.Range(0, 10_000).Select(_ => new TimeSpan(random.NextInt64(TimeSpan.TicksPerDay)))
            .Select(now => (Now: now, Pause: HeartbeatSlots.Pause(period, now, random.NextDouble()))).ToList();
        var pauses = beats.ConvertAll(beat => beat.Pause.TotalMilliseconds);
        Assert.That(pauses, Is.All.InRange(periodMs - spreadMs, periodMs + spreadMs));
        Assert.That(pauses.Average(), Is.EqualTo(periodMs).Within(spreadMs / 50.0));
        Assert.That(beats.Select(beat => (beat.Now + beat.Pause).Ticks % (spreadMs * TimeSpan.TicksPerMillisecond / 2)), Is.All.Zero);
    }
}
