using SwarmNet.Agent.Executor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Orchestrators;
using Fault = SwarmNet.Protocol.DeployedService.Types.Fault;

namespace SwarmNet.Features.Deployments;

/// <summary>Decides how long a deployment waits for a slot that does not serve yet. Pure.</summary>
/// <param name="stack">The stack now.</param>
/// <param name="movedAt">When anything in the deployment last made progress. All waits count from then.</param>
internal sealed class SlotJudge(StackState stack, DateTimeOffset movedAt)
{
    /// <summary>A slot whose tasks have ended this often in a row keeps failing.</summary>
    public const ulong ManyFailures = 3;

    // For what nothing explains, and for services of other stacks, whose progress is not seen.
    private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(60);

    // A task that is stopping may hold a port or memory for its grace period.
    private static readonly TimeSpan s_nodeWait = TimeSpan.FromSeconds(15);

    // Enough for the leader's other loops to act on what is stored.
    private static readonly TimeSpan s_shortWait = TimeSpan.FromSeconds(3);

    // A database without a health check runs long before it answers, and its clients crash meanwhile.
    private static readonly TimeSpan s_crashWait = TimeSpan.FromSeconds(30);

    /// <summary>Whether the tasks are restarted so late that they are meant to exit, and no restart is waited for.</summary>
    public static bool HasLongDelay(TaskSpec spec) => spec.Restart?.Delay?.ToTimeSpan() >= s_longWait;

    /// <summary>A task that runs for a few seconds between its crashes passes for one that serves.</summary>
    public static IEnumerable<Reason> CrashLoopOf(StoreView view, Service service, DateTimeOffset now) =>
        view.TasksOfService(service.Id).Where(task => task.IsRunnable() && !HasLongDelay(task.Spec) && service.Runs is null)
            .Where(task => task.Lineage is { Failures: >= ManyFailures } && !task.IsFinished() && now - task.CreatedAt() < s_longWait)
            .Take(1).Select(task => new Reason(
                service.Spec.Annotations.Name, $"its tasks have ended {task.Lineage.Failures} times in a row",
                $"see `swarm why {service.Spec.Annotations.Name}`"));

    public Verdict Of(SwarmTask task)
    {
        var (state, error, since) = (task.Status.State, task.Status.Err, task.StateTime());
        if (state is TaskState.Failed or TaskState.Rejected && !RestartRules.ShouldRestart(task))
        {
            return new(Fault.FailedForGood, error);
        }

        if (!task.IsRunnable())
        {
            return Stalled(error.Length > 0 ? error : "its task has ended, and has no successor", since);
        }

        if (task.DesiredState == TaskState.Ready && HasLongDelay(task.Spec) && DelayedRestart(task) is { } delayed)
        {
            return delayed;
        }

        if (state == TaskState.Pending && error.StartsWith(TaskErrors.Stopping, StringComparison.Ordinal))
        {
            return Verdict.Moving(error);
        }

        if (error.StartsWith(TaskErrors.AwaitsNetwork, StringComparison.Ordinal))
        {
            return Stalled(error, since);
        }

        // A task that is only to be ready waits for its predecessor, which may hold what it needs.
        if (state <= TaskState.Pending && task.DesiredState != TaskState.Ready)
        {
            return Blocked(error, since) ?? (error.Length > 0 ? Unplaced(error, since) : Stalled("its task is pending", since));
        }

        return Crashing(task) ?? Verdict.Moving(error.Length > 0 ? error : "waiting for its tasks");
    }

    /// <summary>The wait for another service; null if the reason names none.</summary>
    public Verdict? Blocked(string reason, DateTimeOffset since)
    {
        if (ServiceDependency.FromReason(reason) is not { } awaited)
        {
            return null;
        }

        // A service of the stack has a verdict of its own, and a reason that says more than usual is hopeless.
        var isKnown = stack.Find(awaited.Service) is not null || reason != awaited.Reason();
        return new(Fault.Blocked, reason, Deadline(since, isKnown ? s_shortWait : s_longWait));
    }

    public Verdict Unplaced(string reason, DateTimeOffset since) => new(Fault.Unplaced, reason, Deadline(since, s_nodeWait));

    public Verdict Stalled(string reason, DateTimeOffset since) => new(Fault.Stalled, reason, Deadline(since, s_longWait));

    private Verdict? DelayedRestart(SwarmTask task)
    {
        if (task.Lineage?.LastFailure is { State: TaskState.Failed or TaskState.Rejected } last)
        {
            return new(Fault.KeepsFailing, $"failed, and is restarted only after its delay: {last.Err}");
        }

        var grace = task.Spec.Container?.StopGracePeriod?.ToTimeSpan() ?? TimeSpan.Zero;
        return task.Status.State == TaskState.Ready ? Stalled("waiting for its restart delay", task.StateTime() + grace) : null;
    }

    /// <summary>A slot is given up when it fails once more although everything else has had its time.</summary>
    private Verdict? Crashing(SwarmTask task)
    {
        if (task.Lineage is not { Failures: >= ManyFailures, LastFailure: { } last })
        {
            return null;
        }

        var cause = last.Err.Length > 0 ? last.Err : "exit code 0, where it was expected to keep running";
        var (text, failedAt) = ($"its tasks keep ending: {cause}", task.CreatedAt());
        if (TaskErrors.CannotExecute(last.Err) && failedAt >= stack.Latest!.StartedAt.ToDateTimeOffset())
        {
            return new(Fault.KeepsFailing, text);
        }

        var hasHadTime = failedAt - movedAt >= (last.State == TaskState.Rejected ? s_shortWait : s_crashWait);
        return hasHadTime ? new(Fault.KeepsFailing, text, failedAt) : Verdict.Moving(text);
    }

    private DateTimeOffset Deadline(DateTimeOffset since, TimeSpan wait) => (since > movedAt ? since : movedAt) + wait;
}
