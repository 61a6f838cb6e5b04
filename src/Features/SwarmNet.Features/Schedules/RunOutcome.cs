using SwarmNet.Manager.Orchestrators;
using State = SwarmNet.Protocol.JobRun.Types.State;

namespace SwarmNet.Features.Schedules;

/// <summary>How a run has ended.</summary>
internal sealed record RunOutcome(State State, string Message)
{
    /// <summary>Of the run that is under way; null while it has a task, or will get one.</summary>
    public static RunOutcome? Of(StoreView view, Service service, DateTimeOffset now)
    {
        var tasks = view.TasksOfService(service.Id).Where(task => task.JobIteration.Index() == service.Runs.Running.Iteration).ToList();
        if (tasks.Exists(task => task.DesiredState <= TaskState.Complete && !task.IsFinished()))
        {
            return null;
        }

        var plan = new ServicePlan(view, service.Id, static () => string.Empty);
        JobPlanner.Plan(view, service, plan, now);
        var shape = service.JobShape();
        if (!plan.IsEmpty || plan.LookAgainAt is not null || (shape is null && AwaitsNode(view, service, tasks)))
        {
            return null;
        }

        var slots = tasks.GroupBy(task => shape is null ? (0, task.NodeId) : (task.Slot, string.Empty)).ToList();
        var completed = (ulong)slots.Count(slot => slot.Any(task => task.Status.State == TaskState.Complete));
        var wanted = shape?.TotalCompletions ?? (ulong)slots.Count;
        return shape is null && wanted == 0 ? new(State.Failed, "no node could run it")
            : completed < wanted ? new(State.Failed, $"{completed} of {wanted} tasks completed")
            : new(State.Complete, string.Empty);
    }

    /// <summary>After an election no node is ready until it has called the new leader.</summary>
    private static bool AwaitsNode(StoreView view, Service service, List<SwarmTask> tasks)
    {
        var (constraints, served) = (GlobalPlanner.Constraints(service), tasks.Select(task => task.NodeId).ToHashSet());
        return view.Nodes.All.Any(node => node is { Status.State: NodeState.Unknown or NodeState.Disconnected, Spec.Availability: NodeAvailability.Active, Description: not null }
            && !served.Contains(node.Id) && GlobalPlanner.IsEligible(constraints, node));
    }
}
