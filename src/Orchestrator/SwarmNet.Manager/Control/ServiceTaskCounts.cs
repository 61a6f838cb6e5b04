using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>How many tasks of a service run, should run, and have completed (SwarmKit <c>ListServiceStatuses</c>).</summary>
public readonly record struct ServiceTaskCounts(ulong Running, ulong Desired, ulong Completed)
{
    /// <summary><c>stopped</c> or <c>scheduled</c> for a service whose specification alone brings no tasks; else null.</summary>
    public string? Standby { get; init; }

    /// <summary>
    /// Counts the service's tasks. Tasks of nodes that are down do not count, whatever their last reports say.
    /// </summary>
    public static ServiceTaskCounts Of(StoreView view, Service service)
    {
        var iteration = service.JobStatus?.JobIteration?.Index ?? 0;
        var current = view.TasksOfService(service.Id)
            .Where(task => service.JobStatus is null || (task.JobIteration?.Index ?? 0) == iteration).ToList();
        return new ServiceTaskCounts(
            (ulong)view.TasksOfService(service.Id).Count(task => Runs(view, task)),
            service.IsIdle() ? 0 : service.JobShape()?.MaxConcurrent ?? service.Spec.Replicated?.Replicas ?? CountNodes(view, service, current),
            service.JobStatus is null ? 0 : (ulong)current.Count(IsComplete))
        {
            Standby = service.IsStopped() ? "stopped" : service.Runs is { Rule.Length: > 0 } ? "scheduled" : null,
        };
    }

    private static bool Runs(StoreView view, SwarmTask task) => task.Status?.State == TaskState.Running
        && view.Nodes.Get(task.NodeId)?.Status?.State != NodeState.Down;

    /// <summary>
    /// The nodes that a global service, or a global job, still has to run on. Live tasks would not do: a service whose tasks fail has none at times.
    /// </summary>
    private static ulong CountNodes(StoreView view, Service service, List<SwarmTask> tasks)
    {
        var isJob = service.JobStatus is not null;
        var done = isJob ? tasks.Where(IsComplete).Select(task => task.NodeId).ToHashSet() : [];
        var holders = tasks.Where(task => task.DesiredState <= TaskState.Complete).Select(task => task.NodeId).ToHashSet();
        var constraints = GlobalPlanner.Constraints(service);
        return (ulong)view.Nodes.All.Count(node => GlobalPlanner.IsEligible(constraints, node)
            && !done.Contains(node.Id)
            && (node.Spec?.Availability != NodeAvailability.Pause || holders.Contains(node.Id)));
    }

    private static bool IsComplete(SwarmTask task) => task.Status?.State == TaskState.Complete;
}
