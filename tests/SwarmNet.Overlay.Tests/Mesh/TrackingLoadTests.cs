namespace SwarmNet.Overlay.Mesh;

public sealed class TrackingLoadTests
{
    [TestCase(262_144, 0, 900, false)]
    [TestCase(262_144, 0, 1100, true)]
    [TestCase(262_144, 0, 10_000, true)]
    [TestCase(262_144, 170_000, 200, false)]
    [TestCase(262_144, 170_000, 2700, true)]
    [TestCase(8192, 500, 20, false)]
    [TestCase(8192, 500, 300, true)]
    public void Only_a_load_that_would_crowd_the_table_is_high_and_none_fills_it(int capacity, int others, int rate, bool isHigh)
    {
        var load = new TrackingLoad();
        List<int> expiries = [];
        int shortUntil = 0;
        for (int second = 0; second < 400; second++)
        {
            var usage = new TableUsage("", others + (rate * expiries.Count(end => end > second)), capacity);
            shortUntil = load.IsHigh(second, (ulong)(rate * second), usage, 120, second < shortUntil) ? second + 30 : shortUntil;
            expiries.Add(second + (second < shortUntil ? 10 : 120));
            Assert.That(usage.Share, Is.LessThan(TrackingPolicy.MaxShare));
            Assert.That(second < 6 || (second < shortUntil) == isHigh, $"second {second}");
        }

        Assert.That(load.IsHigh(410, 0, new("", others, capacity), 120, isHigh), Is.False, "the load has ended, and the counter is new");
    }
}
