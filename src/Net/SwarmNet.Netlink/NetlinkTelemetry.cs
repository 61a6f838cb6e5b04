using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace SwarmNet.Netlink;

/// <summary>Times one call, until it is disposed of, for the meter <c>SwarmNet.Netlink</c>. Allocates nothing, and reads no clock while nobody listens.</summary>
internal readonly ref struct NetlinkTelemetry(string kind)
{
    private static readonly Meter _meter = new("SwarmNet.Netlink");
    private static readonly Histogram<double> _durations = _meter.CreateHistogram<double>(
        "swarmnet.netlink.call.duration", "s", "Queries, batches and transactions in the kernel.", advice: new() { HistogramBucketBoundaries = [0.0001, 0.001, 0.005, 0.025, 0.1, 1] });

    private readonly long _start = _durations.Enabled ? Stopwatch.GetTimestamp() : 0;

    public void Dispose()
    {
        if (_start != 0)
        {
            _durations.Record(Stopwatch.GetElapsedTime(_start).TotalSeconds, new KeyValuePair<string, object?>("kind", kind));
        }
    }
}
