using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Identities;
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
    private const long DefaultGraceSeconds = 10;

    /// <summary>So long a replacement waits for the old task to stop, beyond the time before its signal and its grace period.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_poll = TimeSpan.FromSeconds(2);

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
                if (!IsDrainDelayed(view, task))
                {
                    (ended ??= []).Add(task);
                    continue;
                }

                plan.LookAgain(now + s_poll);
            }

            isHealthy = true;
            isCovered |= !plan.Revisions.IsDirty(service, task, view.Nodes.Get(task.NodeId));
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
                plan.Create(Replacement(view, service, slot, lost, now), [lost, .. StopSuccessors(slot, lost, plan)]);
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

            // It is only being prepared, while its predecessor runs.
            if (task.Lineage?.MovedFrom is { Length: > 0 } id && slot.Live.Any(old => old.Id == id))
            {
                continue;
            }

            if (StartsAt(view, slot, task, now) is var start && start > now)
            {
                plan.LookAgain(start);
            }
            else if (IsAboutToGetAddresses(view, task, now))
            {
                plan.LookAgain(now + s_poll);
            }
            else if (DelayOfFeatures(view, task, now) is { } next)
            {
                plan.AwaitOthers(next);
            }
            else
            {
                plan.SetDesired(task, RunState(task));
            }
        }
    }

    /// <summary>The desired state for the task that fills an empty slot: READY while an earlier task may still run.</summary>
    public static TaskState FirstState(StoreView view, Service service, Slot slot, ServicePlan plan, DateTimeOffset now)
    {
        // Most slots are new, and the query would be a fifth of what planning them allocates.
        if (slot.Tasks.Count + service.Predecessors.Count == 0 || !MayStillRun(view, service, slot, now))
        {
            return TaskState.Running;
        }

        plan.LookAgain(now);
        return TaskState.Ready;
    }

    /// <summary>The slot's tasks that were told to stop, and those that removed services of the same name have left in it.</summary>
    public static IEnumerable<SwarmTask> Predecessors(StoreView view, Service? service, Slot slot) => slot.Tasks
        .Where(task => task.DesiredState > RunState(task))
        .Concat((service?.Predecessors ?? []).SelectMany(id => view.TasksOfSlot(new SlotKey(id, slot.Number, slot.NodeId))));

    /// <summary>How long a task that is told to stop may run on, if its node is in order.</summary>
    public static TimeSpan UnreportedStopTime(StoreView view, SwarmTask task) => StopTime(view, task) + s_poll;

    /// <summary>How long a successor waits for the report of a task's end.</summary>
    public static TimeSpan LongestStopTime(StoreView view, SwarmTask task) => StopTimeout + StopTime(view, task);

    /// <summary>A successor that is out of date must not take the addresses that the lost task's replacement should get.</summary>
    private static List<SwarmTask> StopSuccessors(Slot slot, SwarmTask lost, ServicePlan plan)
    {
        var successors = slot.Tasks.FindAll(task => task.DesiredState == TaskState.Ready && task.Lineage?.MovedFrom == lost.Id);
        successors.ForEach(task => plan.SetDesired(task, TaskState.Shutdown));
        return successors;
    }

    private static DateTimeOffset? DelayOfFeatures(StoreView view, SwarmTask task, DateTimeOffset now) =>
        view.Features.Min(feature => feature.DelaysStart(view, task, now));

    /// <summary>A task starts with its own addresses if its predecessor has not stopped in time, or is on a node that is down.</summary>
    private static bool IsAboutToGetAddresses(StoreView view, SwarmTask task, DateTimeOffset now)
    {
        if (task.Identity is not { AwaitsAddresses: true })
        {
            return false;
        }

        var predecessor = view.Tasks.Get(task.Lineage.MovedFrom);
        var fate = HolderFates.Of(view, predecessor, now);
        return fate == HolderFate.Ended || (fate == HolderFate.Ending && predecessor!.IsFinished());
    }

    private static bool MayStillRun(StoreView view, Service service, Slot slot, DateTimeOffset now) =>
        Predecessors(view, service, slot).Any(task => StoppedBy(view, task, now, now) > now);

    /// <summary>The task that takes over from one that ended: after the policy's delay, but at once when its node was drained, or is down and no delay is named.</summary>
    private static SwarmTask Replacement(StoreView view, Service service, Slot slot, SwarmTask ended, DateTimeOffset now)
    {
        var task = TaskFactory.Create(view, service, slot, TaskState.Ready, now);
        var node = view.Nodes.Get(ended.NodeId);
        if (!node.IsDrained() && (node?.Status?.State != NodeState.Down || task.Spec.Restart?.Delay is not null))
        {
            task.Lineage.BackoffStep = RestartBackoff.StepAfter(ended, task);
            task.Lineage.StartAfter = (now + RestartBackoff.DelayOf(task)).ToTimestamp();
        }

        RestartRules.Record(ended, task, now);
        TaskFailures.HandOn(ended, task);
        var turns = new UpdateTurns(service);
        task.Lineage.Turn = turns.HandOn(ended);

        // The replacement finds no node either. Without a turn, the update would count its slot as done, and never roll back.
        if (service.UpdateStatus?.UnplacedSince is not null && !DirtyCheck.HasRevision(service, ended))
        {
            task.Lineage.Turn ??= turns.Take();
        }

        return task;
    }

    /// <summary>When a waiting task may start: after its delay and after the old tasks have stopped, for which it waits a limited time.</summary>
    private static DateTimeOffset StartsAt(StoreView view, Slot slot, SwarmTask task, DateTimeOffset now)
    {
        var due = task.Lineage?.StartAfter?.ToDateTimeOffset() ?? task.CreatedAt();

        // A task that was prepared beforehand is older than its predecessor's stop.
        var created = task.Lineage?.MovedFrom is { Length: > 0 } ? due : task.CreatedAt();
        foreach (var other in Predecessors(view, view.Services.Get(task.ServiceId), slot).Where(other => other.Id != task.Id))
        {
            // An event tells when it has stopped, but only to its own service.
            var limit = StoppedBy(view, other, created, now);
            limit = other.ServiceId != task.ServiceId && limit > now + s_poll ? now + s_poll : limit;
            due = limit > due ? limit.Value : due;
        }

        return due;
    }

    /// <summary>Until when a successor waits for a task that was told to stop at <paramref name="since"/>; null if it need not.</summary>
    private static DateTimeOffset? StoppedBy(StoreView view, SwarmTask task, DateTimeOffset since, DateTimeOffset now)
    {
        if (task.IsFinished() || task.Status.State < TaskState.Assigned)
        {
            // The leader has declared this task ended, so its node's report is ignored. It may write for as long as it may take to stop.
            return ConstraintEnforcer.HasRejected(task) && task is { Lineage.RunningSince: not null, Spec.Container.Mounts.Count: > 0 }
                ? task.StateTime() + UnreportedStopTime(view, task) : null;
        }

        // A node that reports that it cannot stop the task knows that it still runs.
        DateTimeOffset? limit = !IsStopping(view, task) ? null
            : task.Status is { State: TaskState.Running, Details.Obstacle.Length: > 0 } ? now + StopTimeout
            : since + LongestStopTime(view, task);
        return view.Features.Select(feature => feature.HoldsSlotUntil(view, task, now)).Append(limit).Max();
    }

    /// <summary>The time before its signal and its stop grace period.</summary>
    private static TimeSpan StopTime(StoreView view, SwarmTask task) =>
        new TimeSpan(view.Features.Sum(feature => feature.TimeBeforeSignal(task).Ticks))
        + TimeSpan.FromSeconds(Math.Min(task.Spec.Container?.StopGracePeriod?.Seconds ?? DefaultGraceSeconds, int.MaxValue));

    private static bool IsStopping(StoreView view, SwarmTask task) =>
        !task.IsFinished() && task.Status.State >= TaskState.Assigned
        && view.Nodes.Get(task.NodeId) is { } node && (node.Status?.State != NodeState.Down || OutageGrace.Keeps(node, task));

    public static bool IsDrainDelayed(StoreView view, SwarmTask task) => view.Features.Any(feature => feature.DelaysDrain(view, task));

    private static bool IsLost(StoreView view, SwarmTask task)
    {
        if (task.IsFinished())
        {
            return true;
        }

        var node = view.Nodes.Get(task.NodeId);
        return task.NodeId.Length > 0 && IsNodeLost(node) && !OutageGrace.Keeps(node, task);
    }
}
