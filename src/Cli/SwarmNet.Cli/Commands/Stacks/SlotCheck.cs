using System.Collections.Frozen;
using Docker.DotNet.Models;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Protocol;
using TaskSpec = Docker.DotNet.Models.TaskSpec;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Decides whether a slot has converged in a deploy, may still do so, or has failed.</summary>
internal static class SlotCheck
{
    /// <summary>For what nothing explains, and for services of other stacks, whose progress is not seen.</summary>
    public static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(60);

    /// <summary>For a task without a node. One that is stopping may hold a port or memory for its grace period.</summary>
    public static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(15);

    private const int ManyEnds = 3;

    // Enough for the leader to act on what it knows.
    private static readonly TimeSpan s_shortTimeout = TimeSpan.FromSeconds(3);

    // A database without a health check runs long before it answers.
    private static readonly TimeSpan s_crashTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How the slot stands.</summary>
    /// <param name="slot">Its tasks so far.</param>
    /// <param name="mustComplete">To run is not enough.</param>
    /// <param name="known">The names of the services that are watched.</param>
    /// <param name="movedAt">When anything in the stack last got on.</param>
    /// <param name="now">The client's clock.</param>
    public static Verdict Judge(SlotTracker slot, bool mustComplete, IReadOnlySet<string> known, DateTimeOffset movedAt, DateTimeOffset now)
    {
        var task = slot.Current;
        var (state, error) = (task.State, task.Error);
        if (HasCompleted(slot))
        {
            return new(Standing.Done, "complete");
        }

        if (!TaskState.IsWanted(task))
        {
            // Its replacement would have been stored in the same step.
            return new(After(s_shortTimeout), $"failed for good: {Reason(task)}") { IsOver = true };
        }

        if (!mustComplete && slot.IsStable(now))
        {
            return new(Standing.Done, "running");
        }

        if (IsDelayed(task) && slot.Before.State is "failed" or "rejected")
        {
            return new(After(s_shortTimeout), $"failed, and is restarted only after its delay: {Reason(slot.Before)}") { IsOver = true };
        }

        // Its predecessor was lost with its node, or the swarm keeps no history that would tell how it has ended.
        if (IsDelayed(task) && state == "ready")
        {
            var grace = task.Container.StopGracePeriod ?? TimeSpan.Zero;
            return new(After(LongTimeout + grace), "waiting for its restart delay");
        }

        if (state == "pending" && error.StartsWith(TaskErrors.Stopping, StringComparison.Ordinal))
        {
            return new(Standing.Moving, error);
        }

        if (error.StartsWith(TaskErrors.AwaitsNetwork, StringComparison.Ordinal))
        {
            return new(After(LongTimeout), error);
        }

        if (IsOverdue(task))
        {
            return new(Standing.Failed, error);
        }

        // One that is wanted ready waits for its predecessor, which may have what it needs.
        if (state is "new" or "pending" && task.Desired != "ready")
        {
            var timeout = ServiceDependency.FromReason(error) is not { } awaited ? (error.Length > 0 ? NodeTimeout : LongTimeout)
                : TimeoutFor(awaited, error, known);
            return new(After(timeout), error.Length > 0 ? error : "pending");
        }

        if (slot.Ends == 0)
        {
            return slot.IsRunning && !mustComplete ? new(Standing.Moving, "verifying") { IsVerifying = true }
                : new(Standing.Moving, slot.IsRunning ? "running" : state);
        }

        var isRejected = slot.Ended.State == "rejected";
        var hasHadTime = slot.EndedAt - movedAt >= (isRejected ? s_shortTimeout : s_crashTimeout);
        var isHopeless = slot.Ends >= ManyEnds && (hasHadTime || TaskErrors.CannotExecute(slot.Ended.Error));
        var ends = $"{(isRejected ? "rejected" : "ended")} {(slot.Ends == 1 ? "once" : $"{slot.Ends} times")}";
        return new(isHopeless ? Standing.Failed : Standing.Stalled, $"{ends}: {Reason(slot.Ended)}");

        Standing After(TimeSpan timeout) => now - movedAt >= timeout && now - slot.StateSince >= timeout
            ? Standing.Failed : Standing.Stalled;
    }

    /// <summary>
    /// How long to wait for a dependency once nothing in the stack gets on. A reason that says more than usual is a bad one.
    /// </summary>
    public static TimeSpan TimeoutFor(ServiceDependency awaited, string reason, IReadOnlySet<string> known) =>
        known.Contains(awaited.Service) || reason != awaited.Reason() ? s_shortTimeout : LongTimeout;

    /// <summary>Whether the slot's task has exited with 0, as it is meant to: it is not restarted, or only after a long delay.</summary>
    public static bool HasCompleted(SlotTracker slot) => slot.Current.State == "complete"
        ? slot.Current!.JobIteration is not null || MayEnd(slot.Current.Spec) || HasLongDelay(slot.Current)
        : IsDelayed(slot.Current) && slot.Before.State == "complete";

    /// <summary>The verdict on a slot whose tasks fail or keep exiting; null for any other, such as one that waits for a node.</summary>
    public static Verdict? JudgeCrash(SlotTracker slot, DateTimeOffset movedAt, DateTimeOffset now)
    {
        var hasCrashed = !TaskState.IsWanted(slot.Current) ? HasFailed(slot.Current)
            : slot.Current.State is not ("new" or "pending")
                && (HasFailed(slot.Ended) || slot.Ends > 1 || IsDelayed(slot.Current) || IsOverdue(slot.Current));
        var verdict = hasCrashed ? Judge(slot, mustComplete: false, FrozenSet<string>.Empty, movedAt, now) : null;
        return verdict?.Standing == Standing.Done ? null : verdict;

        static bool HasFailed(TaskResponse? task) => task.State is "failed" or "rejected";
    }

    /// <summary>Whether a task of this template that ends with 0 is left at that.</summary>
    public static bool MayEnd(TaskSpec? template) => template?.RestartPolicy?.Condition is "none" or "on-failure";

    private static bool IsOverdue(TaskResponse? task) => task.Error == TaskErrors.Overdue;

    private static bool HasLongDelay(TaskResponse? task) => task?.Spec?.RestartPolicy?.Delay >= LongTimeout;

    private static bool IsDelayed(TaskResponse? task) => task.Desired == "ready" && HasLongDelay(task);

    /// <summary>Why a task is over.</summary>
    private static string Reason(TaskResponse? task) => task.Error is { Length: > 0 } error ? error
        : task.State == "complete" ? "exit code 0, where it was expected to keep running"
        : $"its last known state is {task.State}";
}
