using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.History;

/// <summary>What is kept of a task that ended by itself, however short the history of tasks is.</summary>
internal static class TaskFailures
{
    private const int MaxError = 1000;

    // A task that has run so long begins a new count.
    private static readonly TimeSpan s_longLife = TimeSpan.FromMinutes(10);

    public static bool HasEndedByItself(this SwarmTask task) => task.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected;

    public static TaskFailure Of(SwarmTask task) => new()
    {
        TaskId = task.Id,
        NodeId = task.NodeId,
        At = task.StateTime().ToTimestamp(),
        State = task.Status.State,
        Err = TaskStatusLimits.Cut(task.Status.Err, MaxError),
        ExitCode = task.Status.Container?.ExitCode ?? 0,
        MemoryLimitBytes = task.Spec.Resources?.Limits?.MemoryBytes ?? 0,
        Details = task.Status.Details,
    };

    /// <summary>How many tasks of the slot have ended in a row, this one included.</summary>
    public static ulong InARow(SwarmTask ended) =>
        ended.StateTime() - ended.Lineage?.RunningSince?.ToDateTimeOffset() >= s_longLife ? 1 : (ended.Lineage?.Failures ?? 0) + 1;

    /// <summary>Tells a replacement of the same specification how its predecessor ended. Not what that wrote: the replacement may go to another node.</summary>
    public static void HandOn(SwarmTask ended, SwarmTask replacement)
    {
        if (ended.HasEndedByItself() && ended.Spec.Equals(replacement.Spec))
        {
            replacement.Lineage.Failures = InARow(ended);
            replacement.Lineage.LastFailure = Of(ended);
            replacement.Lineage.LastFailure.Details = new TaskDetails
            {
                OutOfMemory = ended.Status.Details?.OutOfMemory ?? false,
                BelowMemoryLimit = ended.Status.Details?.BelowMemoryLimit ?? false,
            };
        }
    }
}
