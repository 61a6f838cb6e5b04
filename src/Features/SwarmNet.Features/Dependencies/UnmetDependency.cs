using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Dependencies;

/// <summary>A dependency that holds a service back.</summary>
/// <param name="Reason">What the tasks that wait say.</param>
/// <param name="IsHopeless">Waiting alone will not meet it.</param>
/// <param name="MetAt">When time alone will.</param>
internal sealed record UnmetDependency(string Reason, bool IsHopeless = false, DateTimeOffset? MetAt = null)
{
    // Nodes report STARTING before they start the container, and nothing more until it is healthy. One that cannot be started has failed by then.
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(2);

    /// <summary>Null when the dependency holds nothing back.</summary>
    public static UnmetDependency? Of(StoreView view, ServiceDependency dependency, DateTimeOffset now)
    {
        if (view.Services.FindByName(dependency.Service) is not { } service)
        {
            return Hopeless(dependency, "does not exist");
        }

        if (service.IsStopped())
        {
            var hasRun = dependency.Condition != DependencyCondition.Healthy && StopMarks.IsLeftFinished(service);
            return hasRun ? null : Hopeless(dependency, "is stopped");
        }

        // What runs by a schedule is as started as it will ever be.
        if (service.Runs is not null && dependency.Condition != DependencyCondition.Completed)
        {
            return null;
        }

        var tasks = view.TasksOfService(service.Id);
        var wanted = Math.Max(Wanted(view, service), service.Runs is null ? 0 : 1);
        var ends = Ends(view, service);
        var completed = ends.Count(state => state == TaskState.Complete);
        var startedAt = dependency.Condition == DependencyCondition.Started ? SinceLastStop(tasks).Min(StartedAt) : null;
        var isMet = dependency.Condition switch
        {
            DependencyCondition.Started => startedAt <= now,
            DependencyCondition.Healthy => tasks.Any(IsHealthy),
            _ => completed >= wanted,
        };
        if (isMet || wanted == 0)
        {
            return null;
        }

        var needsAll = dependency.Condition == DependencyCondition.Completed;
        if (ends.Count >= wanted || (needsAll && ends.Count > completed))
        {
            return Hopeless(dependency, ends.Count > completed ? "has failed for good" : "has ended for good");
        }

        return needsAll && NeverEnds(service)
            ? Hopeless(dependency, "is restarted whenever it ends: its restart condition must be none or on-failure")
            : new UnmetDependency(dependency.Reason(), MetAt: startedAt);
    }

    public static bool NeverEnds(Service service) => service.JobStatus is null
        && service.Spec.Task.Restart is null or { Condition: RestartPolicy.Types.Condition.RestartOnAny, MaxAttempts: 0 };

    private static UnmetDependency? Hopeless(ServiceDependency dependency, string why) =>
        dependency.IsOptional ? null : new UnmetDependency($"{dependency.Reason()}, but it {why}", IsHopeless: true);

    public static long Wanted(StoreView view, Service service)
    {
        var counts = ServiceTaskCounts.Of(view, service);
        return (long)(service.JobShape()?.TotalCompletions ?? (counts.Desired + counts.Completed));
    }

    /// <summary>How each slot has ended that gets no further task under the present specification.</summary>
    public static List<TaskState> Ends(StoreView view, Service service)
    {
        var isGlobal = service.Spec.Global is not null || service.Spec.GlobalJob is not null;
        var constraints = GlobalPlanner.Constraints(service);
        return [.. view.TasksOfService(service.Id)
            .Where(task => task.DesiredState != TaskState.Remove && task.JobIteration.Index() == (service.JobStatus?.JobIteration).Index())
            .GroupBy(task => new SlotKey(service.Id, task.Slot, isGlobal ? task.NodeId : string.Empty))
            .Select(slot => Slot.Of(slot.Key, slot).Newest)
            .Where(task => task.IsFinished() && !RestartRules.ShouldRestart(task) && IsCurrent(task) && IsWanted(task))
            .Select(task => task.Status.State)];

        // A new version of a secret changes a job's specification, but does not run it again.
        bool IsCurrent(SwarmTask task) => service.JobStatus is not null || !DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId));

        // The same nodes as ServiceTaskCounts counts.
        bool IsWanted(SwarmTask task) => !isGlobal || (service.JobStatus is not null && task.Status.State == TaskState.Complete)
            || (view.Nodes.Get(task.NodeId) is { } node && GlobalPlanner.IsEligible(constraints, node) && node.Spec?.Availability != NodeAvailability.Pause);
    }

    private static IEnumerable<SwarmTask> SinceLastStop(IEnumerable<SwarmTask> tasks) =>
        tasks.OrderByDescending(task => task.CreatedAt()).TakeWhile(task => task.Lineage?.WasStopped != true);

    // A container that ends with 0 before its first health check passes through RUNNING too, without a process.
    public static bool IsHealthy(SwarmTask task) =>
        task is { Status.State: TaskState.Running, DesiredState: <= TaskState.Complete } && task.Status.Container is not { ContainerId.Length: > 0, Pid: 0 };

    /// <summary>When the task counts as started; null if it has not begun to.</summary>
    public static DateTimeOffset? StartedAt(SwarmTask task) =>
        task.Lineage?.RunningSince is not null || task.Status.State is TaskState.Running or TaskState.Complete
            || task.Status.Err.StartsWith("task: non-zero exit", StringComparison.Ordinal) ? DateTimeOffset.MinValue
        : task.Status.State == TaskState.Starting ? task.StateTime() + StartTime : null;
}
