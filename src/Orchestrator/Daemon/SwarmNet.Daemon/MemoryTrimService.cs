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
    private const long WorthBytes = 4 << 20;

    // All threads wait while the heap is compacted, Raft's too: a large one is left to the collector.
    private const long MaxHeapBytes = 64 << 20;

    private static readonly TimeSpan _period = TimeSpan.FromSeconds(15);

    private long _atLastLook;
    private long _atLastTrim;

    /// <summary>Asked once in a period, with what was allocated since the start and the size of the heap.</summary>
    internal bool IsDue(long allocatedBytes, long heapBytes)
    {
        var isDue = allocatedBytes - _atLastLook < QuietBytes && allocatedBytes - _atLastTrim >= WorthBytes && heapBytes <= MaxHeapBytes;
        (_atLastLook, _atLastTrim) = (allocatedBytes, isDue ? allocatedBytes : _atLastTrim);
        return isDue;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(_period);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var heapBytes = GC.GetGCMemoryInfo().HeapSizeBytes;
            if (heapBytes > MaxHeapBytes && GCSettings.LatencyMode == GCLatencyMode.Batch)
            {
                // A blocking collection of a large heap can cost a leader its election. The first background collection starts the
                // collector's thread, and this thread is in the host's namespaces.
                GCSettings.LatencyMode = GCLatencyMode.Interactive;
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            }

            if (IsDue(GC.GetTotalAllocatedBytes(), heapBytes))
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                _ = LibCExtras.malloc_trim(0);
            }
        }
    }
}
