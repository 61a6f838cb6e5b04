namespace SwarmNet.Daemon.Tests;

public sealed class MemoryTrimTests
{
    [TestCase(10, new[] { false, false, true, false, false, false, false, true })]
    [TestCase(65, new[] { false, false, false, false, false, false, false, false })]
    public void Memory_is_given_back_once_after_much_work_unless_that_would_take_long(int heapMiB, bool[] due)
    {
        using var trim = new MemoryTrimService();
        long[] allocatedMiB = [50, 100, 100, 100, 102, 102, 110, 110];
        var steps = allocatedMiB.Select(allocated => trim.Choose(allocated << 20, heapMiB << 20)).ToList();
        Assert.That(steps.Select(step => step == MemoryTrimService.Step.Compact), Is.EqualTo(due));
    }

    [TestCase(20, "None Measure Compact None")]
    [TestCase(150, "None Measure None None")]
    public void A_large_heap_is_compacted_once_it_has_turned_out_to_be_mostly_garbage(int liveMiB, string steps)
    {
        using var trim = new MemoryTrimService();
        int[] leftMiB = [200, 200, liveMiB, liveMiB];
        Assert.That(string.Join(' ', leftMiB.Select(left => trim.Choose(900 << 20, left << 20))), Is.EqualTo(steps));
    }
}
