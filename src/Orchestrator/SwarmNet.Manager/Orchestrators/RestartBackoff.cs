using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// The restart delay of a project's service that states none. As for Docker's containers, it starts at 100 ms, doubles, and starts again
/// after a run of 10 s. It ends at the swarm's default. Pure.
/// </summary>
internal static class RestartBackoff
{
    // The delays before this step add up to about two of the default.
    private const uint LastStep = 8;
    private static readonly TimeSpan s_firstDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_goodRun = TimeSpan.FromSeconds(10);

    /// <summary>The <see cref="TaskLineage.BackoffStep"/> of a replacement.</summary>
    public static uint StepAfter(SwarmTask ended, SwarmTask replacement)
    {
        var policy = replacement.Spec.Restart;
        if (!ReplicaNames.IsOfProject(replacement) || policy?.Delay is not null || replacement.JobIteration is not null)
        {
            return 0;
        }

        // It has only lost its network, and its successor waits for the next one anyway.
        if (ended.Status.State == TaskState.Shutdown && NetworkSharing.OwnerOf(ended.Spec.Container) is not null)
        {
            return 1;
        }

        // A task that could not be prepared would ask its registry again each time.
        if (ended.Status.State is not (TaskState.Failed or TaskState.Complete))
        {
            return 0;
        }

        if (ended.StateTime() - ended.Lineage?.RunningSince?.ToDateTimeOffset() >= s_goodRun)
        {
            return 1;
        }

        // A few attempts must last until a dependency on another node has started.
        if (policy is { MaxAttempts: > 0 })
        {
            return 0;
        }

        return Math.Min((ended.Lineage?.BackoffStep ?? 0) + 1, LastStep);
    }

    public static TimeSpan DelayOf(SwarmTask task)
    {
        var longest = RestartRules.Delay(task.Spec);
        var step = (int)task.Lineage.BackoffStep;
        return step == 0 ? longest : TimeSpan.FromTicks(Math.Min(s_firstDelay.Ticks << (step - 1), longest.Ticks));
    }

    /// <summary>Whether the slot's failures have come too quickly to tell that it keeps failing.</summary>
    public static bool IsStillQuick(SwarmTask task) => task.Lineage?.BackoffStep is > 1 and < LastStep;
}
