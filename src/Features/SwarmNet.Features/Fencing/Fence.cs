using SwarmNet.Features.Draining;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Fencing;

/// <summary>The rules on which a task's node and the leader must agree.</summary>
internal static class Fence
{
    // For the node's timer, the default drain, and a deposed leader that still answered heartbeats.
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_defaultGrace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_killTime = TimeSpan.FromSeconds(2);

    /// <summary>The silence after which the task is stopped, at least three heartbeats. Null without the label.</summary>
    public static TimeSpan? Of(SwarmTask task, TimeSpan heartbeatPeriod) =>
        KnownLabels.FenceAfter.ReadOrDefault(task.Spec?.Container?.Labels) is not { } asked ? null
        : asked > 3 * heartbeatPeriod ? asked : 3 * heartbeatPeriod;

    /// <summary>The silence after which the task has certainly ended, so that its replacement may start.</summary>
    public static TimeSpan? ReplacedAfter(SwarmTask task, TimeSpan heartbeatPeriod) => Of(task, heartbeatPeriod) is { } fence
        ? fence + DrainingFeature.TimeOf(task) + (task.Spec.Container.StopGracePeriod?.ToTimeSpan() ?? s_defaultGrace) + s_margin
        : null;

    /// <summary>The silence after which its shim kills a task that the daemon has not stopped.</summary>
    public static TimeSpan? KilledAfter(SwarmTask task, TimeSpan heartbeatPeriod) => ReplacedAfter(task, heartbeatPeriod) - s_killTime;
}
