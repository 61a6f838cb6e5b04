using SwarmNet.Features.Conditions;
using SwarmNet.Manager.Dispatcher;

namespace SwarmNet.Features.Tests.Conditions;

public sealed class DiskWatchTests
{
    [TestCase(15, 10_000, false, ExpectedResult = true)]
    [TestCase(16, 10_000, false, ExpectedResult = false)]
    [TestCase(31, 10_000, true, ExpectedResult = true)]
    [TestCase(32, 10_000, true, ExpectedResult = false)]
    [TestCase(2, 20, false, ExpectedResult = false)]
    public bool A_full_disk_needs_more_room_to_recover(long freeMiB, long totalMiB, bool wasFull) =>
        DiskWatch.IsFull(freeMiB << 20, totalMiB << 20, wasFull);

    [Test]
    public void Each_change_is_told_once()
    {
        var (time, isFailing, told) = (new ManualTime(), true, new List<string>());
        using var watch = new DiskWatch(Path.GetTempPath(), () => isFailing, told.Add).Start(time);
        time.Advance(TimeSpan.FromMinutes(1));
        isFailing = false;
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.That(told.Select(problem => problem.Contains("is full", StringComparison.Ordinal)), Is.EqualTo(new[] { true, false }));
    }

    [TestCase(999, 1_000_000, false, ExpectedResult = true)]
    [TestCase(1000, 1_000_000, false, ExpectedResult = false)]
    [TestCase(1999, 1_000_000, true, ExpectedResult = true)]
    [TestCase(0, 0, true, ExpectedResult = false)]
    public bool A_disk_without_inodes_is_full(long free, long total, bool wasFull) => DiskWatch.LacksInodes(free, total, wasFull);
}
