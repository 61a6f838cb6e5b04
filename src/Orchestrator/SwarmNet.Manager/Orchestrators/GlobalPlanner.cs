using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>Global services: one task on each node that matches (SwarmKit <c>orchestrator/global</c>).</summary>
internal static class GlobalPlanner
{
    public static void Plan(StoreView view, Service service, ServicePlan plan, DateTimeOffset now)
    {
        var slots = view.TasksOfService(service.Id).GroupBy(task => task.NodeId)
            .ToDictionary(group => group.Key, group => new Slot(0, group.Key, group), StringComparer.Ordinal);
        var constraints = Constraints(service);
        List<Slot> updatable = [];
        foreach (var node in view.Nodes.All)
        {
            slots.Remove(node.Id, out var slot);
            if (PlanNode(view, service, constraints, node, slot, plan, now))
            {
                updatable.Add(slot!);
            }
        }

        // What is left stood on nodes that no longer exist.
        foreach (var slot in slots.Values)
        {
            Stop(slot, TaskState.Remove, plan);
        }

        Update(view, service, updatable, plan, now);
    }

    /// <summary>Looks at some nodes; the others are settled. False when the plan is void, and all have to be looked at.</summary>
    public static bool TryPlan(StoreView view, Service service, List<SlotKey> keys, ServicePlan plan, DateTimeOffset now)
    {
        var constraints = Constraints(service);
        List<Slot> updatable = [];
        foreach (var key in keys)
        {
            var slot = view.TasksOfSlot(key) is { Count: > 0 } tasks ? Slot.Of(key, tasks) : null;
            if (view.Nodes.Get(key.NodeId) is not { } node)
            {
                Stop(slot, TaskState.Remove, plan);
            }
            else if (PlanNode(view, service, constraints, node, slot, plan, now))
            {
                updatable.Add(slot!);
            }
        }

        return Update(view, service, updatable, plan, now);
    }

    private static bool Update(StoreView view, Service service, List<Slot> updatable, ServicePlan plan, DateTimeOffset now)
    {
        var isValid = Updater.Plan(view, service, updatable, plan, now);
        updatable.ForEach(slot => plan.Settled?.Note(view, slot, plan.Revisions, now));
        return isValid;
    }

    /// <summary>The constraints of the service, once for many nodes; null when they cannot be read, and no node matches.</summary>
    public static IReadOnlyList<Constraint>? Constraints(Service service) =>
        Constraint.TryParse(service.Spec.Task.Placement?.Constraints ?? [], out var constraints, out _) ? constraints : null;

    /// <summary>Whether the service has a task there. Nodes that are unknown or disconnected keep theirs.</summary>
    public static bool IsEligible(IReadOnlyList<Constraint>? constraints, Node node) =>
        !SlotRestarter.IsNodeLost(node) && constraints is not null && Constraint.AllMatch(constraints, node);

    /// <summary>Sees that the node has its task, or none; true when the slot can be updated.</summary>
    private static bool PlanNode(
        StoreView view, Service service, IReadOnlyList<Constraint>? constraints, Node node, Slot? slot, ServicePlan plan, DateTimeOffset now)
    {
        if (IsEligible(constraints, node) || AwaitsRollback(view, service, constraints, node, slot))
        {
            return node.Spec?.Availability != NodeAvailability.Pause && Keep(view, service, node, slot, plan, now);
        }

        if (slot?.Live.Any(task => OutageGrace.Keeps(node, task)) != true)
        {
            Stop(slot, TaskState.Shutdown, plan);
        }

        return false;
    }

    /// <summary>
    /// A constraint that no node meets is a common way to stop a global service. With the failure action <c>rollback</c> it is a failed
    /// update instead, and the old tasks stay.
    /// </summary>
    private static bool AwaitsRollback(StoreView view, Service service, IReadOnlyList<Constraint>? constraints, Node node, Slot? slot)
    {
        if (slot is null || service.Spec.Update?.FailureAction != UpdateConfig.Types.FailureAction.Rollback
            || SlotRestarter.IsNodeLost(node))
        {
            return false;
        }

        return slot.Live.Any(task => task.Status.State == TaskState.Running && UpdateRoom.AwaitsUpdate(service, task, node))
            && !view.Nodes.All.Any(other => IsEligible(constraints, other));
    }

    private static bool Keep(StoreView view, Service service, Node node, Slot? slot, ServicePlan plan, DateTimeOffset now)
    {
        if (slot is not null && SlotRestarter.Restart(view, service, slot, plan, now))
        {
            SlotRestarter.Promote(view, slot, plan, now);
            return true;
        }

        // A task that ended for good is not started again, but a new revision of the service is.
        if (slot is not null && slot.Newest.IsFinished() && EndedForGood(slot))
        {
            return true;
        }

        slot ??= new Slot(0, node.Id, []);
        plan.Create(TaskFactory.Create(view, service, slot, SlotRestarter.FirstState(view, service, slot, plan, now), now));
        return false;
    }

    // SHUTDOWN and ORPHANED ends are the swarm's doing (the node was drained or away), not the task's.
    private static bool EndedForGood(Slot slot) =>
        slot.Newest.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected
        && !RestartRules.ShouldRestart(slot.Newest);

    private static void Stop(Slot? slot, TaskState desired, ServicePlan plan)
    {
        foreach (var task in slot?.Tasks ?? [])
        {
            if (task.IsRunnable() || desired == TaskState.Remove)
            {
                plan.SetDesired(task, desired);
            }
        }
    }
}
