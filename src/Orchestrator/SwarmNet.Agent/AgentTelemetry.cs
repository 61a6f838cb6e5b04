using System.Diagnostics.Metrics;
using SwarmNet.Protocol;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace SwarmNet.Agent;

/// <summary>The meter <c>SwarmNet.Agent</c>.</summary>
internal static class AgentTelemetry
{
    public const string MeterName = "SwarmNet.Agent";

    public static readonly Meter Meter = new(MeterName);

    private static readonly Counter<long> _transitions = Meter.CreateCounter<long>("swarmnet.task.transitions", "{task}", "Tasks that reached a state on this node.");
    private static readonly Histogram<double> _starts = Meter.CreateHistogram<double>(
        "swarmnet.task.start.duration", "s", "Preparing a task, and starting it until it is healthy.", advice: new() { HistogramBucketBoundaries = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300] });

    /// <summary>The time in which a task is ready and not yet wanted belongs to neither phase.</summary>
    public static void Changed(TaskStatus before, TaskStatus after)
    {
        _transitions.Add(1, new Tag("state", $"{after.State}".ToLowerInvariant()));
        if ((before.State, after.State) is (TaskState.Preparing, TaskState.Ready) or (TaskState.Starting, TaskState.Running) && before.Timestamp is { } since)
        {
            _starts.Record(Math.Max(0, (after.Timestamp - since).ToTimeSpan().TotalSeconds), new Tag("phase", after.State == TaskState.Ready ? "prepare" : "start"));
        }
    }
}
