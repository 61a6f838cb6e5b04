using System.Diagnostics;
using System.Diagnostics.Metrics;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Manager;

/// <summary>The meter <c>SwarmNet.Manager</c>: the leader's work.</summary>
internal static class ManagerTelemetry
{
    public const string MeterName = "SwarmNet.Manager";

    private static readonly Meter s_meter = new(MeterName);
    private static readonly InstrumentAdvice<double> s_seconds = new() { HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 5] };
    private static readonly Histogram<double> s_writes = s_meter.CreateHistogram("swarmnet.store.write.duration", "s", "From proposing a log entry to its outcome.", advice: s_seconds);
    private static readonly Counter<long> s_bytes = s_meter.CreateCounter<long>("swarmnet.store.written", "By", "Log entries that were stored.");
    private static readonly Histogram<double> s_plans = s_meter.CreateHistogram("swarmnet.manager.plan.duration", "s", "Passes of scheduler, allocator and orchestrators.", advice: s_seconds);

    public static void Proposed(long startTimestamp, int lengthBytes, bool isStored)
    {
        s_writes.Record(Stopwatch.GetElapsedTime(startTimestamp).TotalSeconds, new Tag("outcome", isStored ? "stored" : "failed"));
        s_bytes.Add(isStored ? lengthBytes : 0);
    }

    public static void Planned(long startTimestamp, string reconciler) => s_plans.Record(Stopwatch.GetElapsedTime(startTimestamp).TotalSeconds, new Tag("reconciler", reconciler));
}
