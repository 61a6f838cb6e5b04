using SwarmNet.Manager.History;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Whether and when a task that ended is replaced (SwarmKit <c>manager/orchestrator/restart</c>). What counts stands in the task's lineage, so that a new
/// leader goes on where the old one stopped, however little history is kept.
/// </summary>
internal static class RestartRules
{
    // Of the restarts within a window the last so many are remembered: a task must stay small.
    private const int MostTimes = 1000;

    private static readonly TimeSpan DefaultDelay = TimeSpan.FromSeconds(5);

    public static TimeSpan Delay(TaskSpec spec) => spec.Restart?.Delay?.ToTimeSpan() ?? DefaultDelay;

    /// <summary>Whether a task that ended is to be replaced by a new one.</summary>
    public static bool ShouldRestart(SwarmTask ended)
    {
        var policy = ended.Spec.Restart;
        var condition = policy?.Condition ?? RestartPolicy.Types.Condition.RestartOnAny;
        if (condition == RestartPolicy.Types.Condition.RestartOnNone && ended.IsOneOff())
        {
            return false;
        }

        if (ended.JobIteration is not null && condition == RestartPolicy.Types.Condition.RestartOnAny)
        {
            // A job that has done its work is not done again.
            condition = RestartPolicy.Types.Condition.RestartOnFailure;
        }

        return ended.Lineage?.WasStopped == true || condition switch
        {
            RestartPolicy.Types.Condition.RestartOnNone => ended.IsReplacedIfInterrupted() && !IsAttempt(ended),
            RestartPolicy.Types.Condition.RestartOnFailure when ended.Status.State == TaskState.Complete => false,
            _ => policy is null || policy.MaxAttempts == 0 || !IsAttempt(ended) || CountRestarts(ended) < policy.MaxAttempts,
        };
    }

    /// <summary>Adds a restart to what the replacement inherits from the task that ended. Another revision starts from nothing.</summary>
    public static void Record(SwarmTask ended, SwarmTask replacement, DateTimeOffset now)
    {
        if (!IsAttempt(ended))
        {
            Inherit(ended, replacement);
            return;
        }

        if (replacement.Spec.Restart is not { MaxAttempts: > 0 } policy || ended.SpecVersion.Index() != replacement.SpecVersion.Index())
        {
            return;
        }

        replacement.Lineage.Restarts = (ended.Lineage?.Restarts ?? 0) + 1;
        if (Window(policy) is var window && window > TimeSpan.Zero)
        {
            replacement.Lineage.RestartedAt.AddRange((ended.Lineage?.RestartedAt ?? []).Where(time => time.ToDateTimeOffset() > now - window).TakeLast(MostTimes - 1));
            replacement.Lineage.RestartedAt.Add(Google.Protobuf.WellKnownTypes.Timestamp.FromDateTimeOffset(now));
        }
    }

    /// <summary>A move is no restart, and makes none undone.</summary>
    public static void Inherit(SwarmTask moved, SwarmTask successor)
    {
        if (moved.Lineage is { } lineage && moved.SpecVersion.Index() == successor.SpecVersion.Index())
        {
            successor.Lineage.Restarts = lineage.Restarts;
            successor.Lineage.RestartedAt.AddRange(lineage.RestartedAt);
        }
    }

    /// <summary>Only a task's own end uses up an attempt. One that is stopped or lost with its node has not failed.</summary>
    private static bool IsAttempt(SwarmTask ended) => ended.HasEndedByItself() && !ConstraintEnforcer.HasRejected(ended);

    private static ulong CountRestarts(SwarmTask ended)
    {
        var window = Window(ended.Spec.Restart);
        return window > TimeSpan.Zero
            ? (ulong)(ended.Lineage?.RestartedAt.Count(time => time.ToDateTimeOffset() > ended.StateTime() - window) ?? 0)
            : ended.Lineage?.Restarts ?? 0;
    }

    private static TimeSpan Window(RestartPolicy policy) => policy.Window?.ToTimeSpan() ?? TimeSpan.Zero;
}
