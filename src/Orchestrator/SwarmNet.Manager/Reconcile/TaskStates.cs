using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Reconcile;

/// <summary>Questions about a task that every reconciler asks in the same words.</summary>
internal static class TaskStates
{
    /// <summary>It is wanted to run, or to wait ready.</summary>
    public static bool IsRunnable(this SwarmTask task) => task.DesiredState <= TaskState.Running;

    /// <summary>It has stopped, or will never start: its state is final.</summary>
    public static bool IsFinished(this SwarmTask task) => task.Status.State > TaskState.Running;

    /// <summary>It neither runs nor is it wanted to: its addresses and reservations are free.</summary>
    public static bool IsDead(this SwarmTask task) => task.DesiredState > TaskState.Running && task.IsFinished();

    /// <summary>It is to go to another node, the new one first, and that has not failed.</summary>
    public static bool IsMoving(this SwarmTask task) => task.Lineage?.Move is { Failure.Length: 0 };

    /// <summary>When the manager learnt of its state; the node's clock where the manager's is not known.</summary>
    public static DateTimeOffset StateTime(this SwarmTask task) =>
        (task.Status.AppliedAt ?? task.Status.Timestamp)?.ToDateTimeOffset() ?? DateTimeOffset.UnixEpoch;

    public static DateTimeOffset CreatedAt(this SwarmTask task) => task.Meta?.CreatedAt?.ToDateTimeOffset() ?? DateTimeOffset.UnixEpoch;

    /// <summary>The task with a status that its node reported to the manager <paramref name="managerId"/>.</summary>
    public static SwarmTask WithStatus(this SwarmTask task, TaskStatus status, string managerId, Timestamp now)
    {
        var changed = SharedParts.ShallowCopy(task);
        changed.Meta = task.Meta?.Clone();
        changed.Status = status.Clone();
        changed.Status.AppliedBy = managerId;
        changed.Status.AppliedAt = now;
        if (status.State == TaskState.Running)
        {
            changed.Lineage = task.Lineage?.Clone() ?? new TaskLineage();
            changed.Lineage.RunningSince ??= now;
        }

        return changed;
    }

    public static ulong Index(this Protocol.Version? version) => version?.Index ?? 0;

    /// <summary>Whether the task must not be placed yet.</summary>
    public static bool IsHeld(this SwarmTask task) => task.IsGated && task.Status.State == TaskState.Pending;
}
