using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace SwarmNet.Raft;

/// <summary>The meter <c>SwarmNet.Raft</c>. Gauges are of each running node, tagged <c>raft.node.id</c>; the rest is of the process.</summary>
internal static class RaftTelemetry
{
    private static readonly Meter s_meter = new("SwarmNet.Raft");

    public static readonly ConcurrentDictionary<NodeState, bool> Nodes = [];
    public static readonly Counter<long> Snapshots = s_meter.CreateCounter<long>("swarmnet.raft.snapshots", "{snapshot}", "Snapshots taken.");
    public static readonly Histogram<double> Writes = s_meter.CreateHistogram<double>(
        "swarmnet.raft.log.write.duration", "s", "Writes to the log, with their fsync.", advice: new() { HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 5] });

    static RaftTelemetry()
    {
        Gauge("swarmnet.raft.term", "Rises with each election.", static node => (long)node.Status.Term);
        Gauge("swarmnet.raft.has_leader", "1 while a leader is known, else 0.", static node => node.Status.LeaderId == 0 ? 0 : 1);
        Gauge("swarmnet.raft.commit.index", "Highest entry known to be committed.", static node => (long)node.Status.CommitIndex);
        Gauge("swarmnet.raft.applied.index", "Highest entry applied.", static node => (long)node.Status.AppliedIndex);
        Gauge("swarmnet.raft.disk.full", "1 while the log has no space, else 0.", static node => node.DiskProblem is null ? 0 : 1);
    }

    private static void Gauge(string name, string description, Func<NodeState, long> read) => s_meter.CreateObservableGauge(
        name, () => Nodes.Keys.Select(node => new Measurement<long>(read(node), new KeyValuePair<string, object?>("raft.node.id", $"{node.Status.NodeId:x}"))), description: description);
}
