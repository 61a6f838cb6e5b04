using SwarmNet.Manager.Orchestrators;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Diagnostics.Why;

/// <summary>How a service stands: its update, the newest task of each slot, and the nodes that a global one leaves out.</summary>
internal sealed class ServiceReasons(StoreView view, PlacementReasons placement, TaskReasons tasks, DateTimeOffset now)
{
    private readonly ProblemReasons _problems = new(view);

    public Explanation Explain(Service service)
    {
        var name = service.Spec.Annotations.Name;
        var counts = ServiceTaskCounts.Of(view, service);
        var added = ExplainingFeature.Collect(view, feature => feature.Explain(view, service, now));
        if (service.IsStopped())
        {
            return new("service", service.Id, name, $"{counts.Running}/0 running, stopped", added);
        }

        var isGlobal = service.Spec.Global is not null || service.Spec.GlobalJob is not null;
        var constraints = GlobalPlanner.Constraints(service);
        var newest = view.TasksOfService(service.Id)
            .Where(task => task.DesiredState != TaskState.Remove && task.JobIteration.Index() == (service.JobStatus?.JobIteration).Index())
            .Where(task => !isGlobal || (view.Nodes.Get(task.NodeId) is { } node && GlobalPlanner.IsEligible(constraints, node)))
            .GroupBy(task => new SlotKey(service.Id, task.Slot, isGlobal ? task.NodeId : string.Empty))
            .Select(group => Slot.Of(group.Key, group)).Select(slot => slot.Live.LastOrDefault() ?? slot.Newest).ToList();
        List<Reason> reasons =
            [.. EmptyFiles.Of(view, service), .. OfUpdate(service), .. tasks.Of(newest, Stoppers(service).LastOrDefault()?.Failure)];
        reasons.AddRange(_problems.Of(service));
        if (service.UpdateStatus?.UnplacedSince is not null && !newest.Exists(task => task.Status.State == TaskState.Pending))
        {
            reasons.AddRange(OfUnplacedUpdate(service, isGlobal));
        }

        if (isGlobal)
        {
            // Of its rules only the constraints decide where it has tasks.
            var sample = new SwarmTask { ServiceAnnotations = service.Spec.Annotations, Spec = new() { Placement = new() { Constraints = { service.Spec.Task.Placement?.Constraints ?? [] } } } };
            var served = newest.Select(task => task.NodeId).ToHashSet();
            reasons.AddRange(placement.Of(name, sample, view.Nodes.All.Where(node => !served.Contains(node.Id)))
                .Select(reason => served.Count > 0 ? reason with { IsNote = true, Remedy = "" } : reason));
        }

        var isDone = newest.Count > 0 && (ulong)newest.Count == counts.Desired
            && newest.TrueForAll(task => task.Status.State == TaskState.Complete && !RestartRules.ShouldRestart(task));
        var summary = service.JobStatus is null
            ? isDone ? $"{newest.Count}/{counts.Desired} completed, {counts.Running} running" : $"{counts.Running}/{counts.Desired} running"
            : $"{counts.Completed}/{service.JobShape()?.TotalCompletions ?? (counts.Desired + counts.Completed)} completed, {counts.Running} running";
        return new("service", service.Id, name, summary + UpdateWord(service), reasons.Concat(added));
    }

    /// <summary>What stopped the last update, and its rollback.</summary>
    public List<Reason> OfUpdate(Service service)
    {
        var (name, status) = (service.Spec.Annotations.Name, service.UpdateStatus);
        var isPaused = status?.State is State.UpdatePaused or State.UpdateRollbackPaused;
        List<Reason> reasons = [];
        foreach (var change in Stoppers(service))
        {
            var subject = change.Kind == ServiceChange.Types.Kind.RolledBack ? "rollback" : change.Fields.Count > 0 ? $"update of {Wording.List(change.Fields)}" : "update";
            var reason = FailureReason.Of(view, subject, name, change.Failure, now);
            var outcome = change.State == State.UpdateRollbackStarted ? "rolled back" : "paused";
            reasons.Add(reason with { Text = $"{outcome}: {reason.Text}", IsNote = status!.State == State.UpdateRollbackCompleted });
        }

        if (status is not null && service.History is [.., { State: State.UpdateRollbackStarted, Failure: null } undone, { } last]
            && last.Kind == ServiceChange.Types.Kind.RolledBack && undone.Message.Contains(UpdateRoom.NoNode, StringComparison.Ordinal))
        {
            reasons.Add(new(name, undone.Message) { IsNote = true });
        }

        if (isPaused)
        {
            var old = view.TasksOfService(service.Id).Count(task => task.IsRunnable() && DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId)));
            var left = old > 0 ? $"; {Wording.Count(old, "task")} left to replace" : "";
            var back = status!.State == State.UpdatePaused && service.PreviousSpec is not null ? $", or go back (`swarm service rollback {name}`)" : "";
            reasons.Add(new(name, status.Message + left, $"update it with the fix, resume as it is (`swarm service update {name}`){back}"));
        }

        return reasons;
    }

    /// <summary>The old task stays, so there is no pending one that would explain the wait.</summary>
    private List<Reason> OfUnplacedUpdate(Service service, bool isGlobal)
    {
        var name = service.Spec.Annotations.Name;
        var wanted = Manager.Orchestrators.TaskFactory.Create(view, service, new Slot(0, "", []), TaskState.Running, now);
        var refusals = isGlobal ? [] : placement.Of(name, wanted, view.Nodes.All);
        return refusals.Count == 0 ? [new(name, $"its update is {service.UpdateStatus.Message}")]
            : refusals.ConvertAll(reason => reason with { Text = $"keeps its old tasks, because the update {reason.Text}" });
    }

    private static IEnumerable<ServiceChange> Stoppers(Service service) => service.UpdateStatus is null ? []
        : service.History.TakeLast(service.History is [.., { Kind: ServiceChange.Types.Kind.RolledBack }] ? 2 : 1).Where(change => change.Failure is not null);

    private static string UpdateWord(Service service) => service.UpdateStatus?.State switch
    {
        State.UpdateUpdating => ", updating",
        State.UpdatePaused => ", update paused",
        State.UpdateRollbackStarted => ", rolling back",
        State.UpdateRollbackPaused => ", rollback paused",
        State.UpdateRollbackCompleted => ", rolled back",
        _ => "",
    };
}
