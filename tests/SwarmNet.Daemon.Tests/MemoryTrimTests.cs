namespace SwarmNet.Daemon.Tests;

public sealed class MemoryTrimTests
{
    [TestCase(10, new[] { false, false, true, false, false, false, false, true })]
    [TestCase(65, new[] { false, false, false, false, false, false, false, false })]
    public void Memory_is_given_back_once_after_much_work_unless_that_would_take_long(int heapMiB, bool[] due)
    {
        using var trim = new MemoryTrimService();
        long[] allocatedMiB = [50, 100, 100, 100, 102, 102, 110, 110];
        Assert.That(allocatedMiB.Select(allocated => trim.IsDue(allocated << 20, heapMiB << 20)).ToList(), Is.EqualTo(due));
    }
}
