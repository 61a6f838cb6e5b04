using System.Runtime;
using Microsoft.Extensions.Hosting;
using SwarmNet.Linux;

namespace SwarmNet.Daemon;

/// <summary>
/// Gives memory back to the host when work is over. The collector keeps what it has used, as much as the processor's cache is large, and runs only when more is
/// allocated; glibc keeps what TLS and compression have freed.
/// </summary>
internal sealed class MemoryTrimService : BackgroundService
{
    private const long QuietBytes = 1 << 20;

    // An idle daemon allocates this in some minutes, and a compaction costs it as much processor time as ten idle seconds.
    private const long WorthBytes = 8 << 20;

    // All threads wait while the heap is compacted, Raft's too: a large one is left to the collector.
    private const long MaxHeapBytes = 64 << 20;

    private static readonly TimeSpan _period = TimeSpan.FromSeconds(15);

    private long _atLastLook;
    private long _atLastTrim;
    private long _atLastMeasure;

    internal enum Step
    {
        None,

        /// <summary>Collect in the background, to learn how much of a large heap is still in use.</summary>
        Measure,
        Compact,
    }

    /// <summary>Asked once in a period, with what was allocated since the start and what the last collection has left.</summary>
    internal Step Choose(long allocatedBytes, long liveBytes)
    {
        var isQuiet = allocatedBytes - _atLastLook < QuietBytes;
        _atLastLook = allocatedBytes;
        if (isQuiet && liveBytes <= MaxHeapBytes && allocatedBytes - _atLastTrim >= WorthBytes)
        {
            _atLastTrim = allocatedBytes;
            return Step.Compact;
        }

        if (isQuiet && liveBytes > MaxHeapBytes && allocatedBytes - _atLastMeasure >= liveBytes / 8)
        {
            _atLastMeasure = allocatedBytes;
            return Step.Measure;
        }

        return Step.None;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(_period);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var heap = GC.GetGCMemoryInfo();
            var step = Choose(GC.GetTotalAllocatedBytes(), heap.HeapSizeBytes - heap.FragmentedBytes);
            var hasGrownLarge = heap.HeapSizeBytes > MaxHeapBytes && GCSettings.LatencyMode == GCLatencyMode.Batch;
            if (step == Step.Compact)
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            }
            else if (step == Step.Measure || hasGrownLarge)
            {
                // A blocking collection of a large heap can cost a leader its election. The first background collection starts the
                // collector's thread, and this thread is in the host's namespaces.
                GCSettings.LatencyMode = GCLatencyMode.Interactive;
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            }

            if (step != Step.None)
            {
                _ = LibCExtras.malloc_trim(0);
            }
        }
    }
}
