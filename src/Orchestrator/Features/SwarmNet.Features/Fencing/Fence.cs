using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Fencing;

/// <summary>The one rule on which a task's node and the leader must agree.</summary>
internal static class Fence
{
    /// <summary>The silence after which the task is stopped, at least three heartbeats. Null without the label.</summary>
    public static TimeSpan? Of(SwarmTask task, TimeSpan heartbeatPeriod) =>
        KnownLabels.FenceAfter.ReadOrDefault(task.Spec?.Container?.Labels) is not { } asked ? null
        : asked > 3 * heartbeatPeriod ? asked : 3 * heartbeatPeriod;
}
