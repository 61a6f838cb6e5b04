using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>
/// Keeps the tasks of one slot going: replaces those that ended or lost their node, and starts the replacement when its time has come.
/// The replacement is prepared at once (desired state READY) and started after the delay, when the old one has stopped.
/// </summary>
internal static class SlotRestarter
{
    /// <summary>So long a replacement waits for the old task to stop, beside the time that this may take before its signal.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Desired state of a task that is to run: COMPLETE for jobs.</summary>
    public static TaskState RunState(SwarmTask task) => task.JobIteration is null ? TaskState.Running : TaskState.Complete;

    /// <summary>Whether tasks there must go elsewhere.</summary>
    public static bool IsNodeLost(Node? node) =>
        node is null || node.Status?.State == NodeState.Down || node.IsDrained();

    /// <summary>Replaces what ended. True when the slot still has, or gets, a task that is wanted.</summary>
    public static bool Restart(StoreView view, Service service, Slot slot, ServicePlan plan, DateTimeOffset now)
    {
        var isCovered = false;
        var isHealthy = false;
        List<SwarmTask>? ended = null;
        foreach (var task in slot.Tasks)
        {
            if (task.DesiredState > RunState(task))
            {
                continue;
            }

            if (IsLost(view, task))
            {
                (ended ??= []).Add(task);
            }
            else
            {
                isHealthy = true;
                isCovered |= !DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId));
            }
        }

        foreach (var lost in ended ?? [])
        {
            if (lost.Status.State == TaskState.Complete && lost.JobIteration is not null)
            {
                // Done is what a job's task is meant to be.
                continue;
            }

            // One that failed while it waited for its own delay: that delay first.
            if (lost is { DesiredState: TaskState.Ready } && lost.IsFinished()
                && StartsAt(view, slot, lost, now) is var start && start > now)
            {
                plan.LookAgain(start);
                isCovered = true;
                continue;
            }

            plan.SetDesired(lost, TaskState.Shutdown);
            if (!isCovered && RestartRules.ShouldRestart(lost))
            {
                plan.Create(Replacement(view, service, slot, lost, now), lost);
                plan.LookAgain(now);
                slot.IsReplaced = true;
                isCovered = true;
            }
        }

        return isCovered || isHealthy;
    }

    /// <summary>Starts the tasks that wait, when nothing holds them back any more.</summary>
    public static void Promote(StoreView view, Slot slot, ServicePlan plan, DateTimeOffset now)
    {
        foreach (var task in slot.Tasks)
        {
            if (task.DesiredState != TaskState.Ready || IsLost(view, task))
            {
                continue;
            }

            if (StartsAt(view, slot, task, now) is var start && start <= now)
            {
                plan.SetDesired(task, RunState(task));
            }
            else
            {
                plan.LookAgain(start);
            }
        }
    }

    /// <summary>The end of what features say about the slot's tasks that were told to stop; null when they say nothing.</summary>
    public static DateTimeOffset? HeldUntil(StoreView view, Slot slot, DateTimeOffset now) => slot.Tasks
        .Where(task => task.DesiredState > RunState(task) && !task.IsFinished() && task.Status.State >= TaskState.Assigned)
        .SelectMany(task => view.Features, (task, feature) => feature.HoldsSlotUntil(view, task, now)).Max();

    /// <summary>The task that takes over from one that ended: after the policy's delay, but at once when its node was drained, or is down and no delay is named.</summary>
    private static SwarmTask Replacement(StoreView view, Service service, Slot slot, SwarmTask ended, DateTimeOffset now)
    {
        var task = TaskFactory.Create(view, service, slot, TaskState.Ready, now);
        var node = view.Nodes.Get(ended.NodeId);
        if (!node.IsDrained() && (node?.Status?.State != NodeState.Down || task.Spec.Restart?.Delay is not null))
        {
            task.Lineage.StartAfter = (now + RestartRules.Delay(task.Spec)).ToTimestamp();
        }

        RestartRules.Record(ended, task, now);
        TaskFailures.HandOn(ended, task);
        task.Lineage.Turn = new UpdateTurns(service).HandOn(ended);
        return task;
    }

    /// <summary>When a waiting task may start: after its delay and after the old tasks have stopped, for which it waits a limited time.</summary>
    private static DateTimeOffset StartsAt(StoreView view, Slot slot, SwarmTask task, DateTimeOffset now)
    {
        var created = task.CreatedAt();
        var due = task.Lineage?.StartAfter?.ToDateTimeOffset() ?? created;
        due = HeldUntil(view, slot, now) is { } held && held > due ? held : due;

        // An event tells when they have stopped; else the time is up.
        foreach (var other in slot.Tasks)
        {
            if (other.Id != task.Id && other.DesiredState > RunState(other) && IsStopping(view, other))
            {
                // A node that reports that it cannot stop the task knows that it still runs.
                var limit = other.Status is { State: TaskState.Running, Details.Obstacle.Length: > 0 } ? now + StopTimeout
                    : created + StopTimeout + new TimeSpan(view.Features.Sum(feature => feature.TimeBeforeSignal(other).Ticks));
                due = limit > due ? limit : due;
            }
        }

        return due;
    }

    private static bool IsStopping(StoreView view, SwarmTask task) =>
        !task.IsFinished() && task.Status.State >= TaskState.Assigned
        && view.Nodes.Get(task.NodeId) is { } node && node.Status?.State != NodeState.Down;

    private static bool IsLost(StoreView view, SwarmTask task) =>
        task.IsFinished() || (task.NodeId.Length > 0 && IsNodeLost(view.Nodes.Get(task.NodeId)));
}
