using SwarmNet.Manager.Orchestrators;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Projects;

/// <summary>
/// Data passes from one service to another, and a pending task of <c>swarm up</c> waits for a task of the other one. It follows from the
/// store alone, so it holds across elections and for nodes of any release. Pure.
/// </summary>
/// <param name="Writer">The task that is waited for.</param>
/// <param name="Data">What both would write.</param>
internal sealed record Succession(SwarmTask Writer, WrittenData Data)
{
    /// <summary>Whether the wait ends by itself, after the writer's grace period at the latest.</summary>
    public bool IsEnding => Writer.DesiredState > TaskState.Complete && Writer.Status.Details is not { Obstacle.Length: > 0 };

    /// <summary>The waiting task's error.</summary>
    public string Error =>
        $"{(IsEnding ? TaskErrors.Stopping : "waiting for ")}task {Writer.Id} of {Wording.ServiceOf(Writer)}, which writes {Data}";

    /// <summary>Everything that a task has to wait for before it gets a node.</summary>
    public static IEnumerable<Succession> Of(StoreView view, SwarmTask task)
    {
        if (ServiceStates.ProjectOf(task.ServiceAnnotations) is not { } project || WrittenData.Of(task) is not { Count: > 0 } written)
        {
            return [];
        }

        // A project that was taken down may come back under another name, with the same host paths and external volumes.
        var others = view.TasksOfStack(project).Concat(view.RemovedServices().SelectMany(view.TasksOfService));
        var isSettled = IsSettled(view, task);
        return
            from other in others
            where other.ServiceId != task.ServiceId && !other.IsFinished() && !(isSettled && IsSettled(view, other))
            from data in WrittenData.Of(other).SelectMany(theirs => written.Select(theirs.Overlap)).OfType<WrittenData>()
            where MustWait(view, task, other, data) && !WereDeclaredTogether(view, project, task, other, data)
            select new Succession(other, data);
    }

    /// <summary>Whether a task is the scheduler's to place.</summary>
    public static bool IsPending(SwarmTask task) =>
        task is { Status.State: TaskState.Pending, DesiredState: <= TaskState.Complete, IsGated: false };

    /// <summary>Whether the task's service was removed, or is no longer meant to write this data.</summary>
    public static bool HasGivenUp(StoreView view, SwarmTask task, WrittenData data)
    {
        if (view.Services.Get(task.ServiceId) is not { } service || !data.IsWrittenBy(service.Spec, task))
        {
            return true;
        }

        // A service that rolls back alone gets a mount back that its deployment has given to another one.
        return IsRolledBack(service) && ServiceStates.ProjectOf(service.Spec.Annotations) is { } project
            && DeploymentRecords.Of(view, project) is [.., var latest] && DeclaredIn(latest, task) is { } declared
            && !data.IsWrittenBy(declared, task);
    }

    private static bool MustWait(StoreView view, SwarmTask task, SwarmTask other, WrittenData data)
    {
        if (MayWrite(view, other))
        {
            return HasGivenUp(view, other, data) || HasGivenUp(view, task, data);
        }

        // A service whose update is held replaces its tasks with more of the old version. Those must let the successor go first.
        return IsPending(other) && view.Services.Get(task.ServiceId)?.IsOnHold() == true
            && HasGivenUp(view, task, data) && !HasGivenUp(view, other, data);
    }

    /// <summary>A node that is down takes no successor either, and must not hold up a failover to a standby copy.</summary>
    private static bool MayWrite(StoreView view, SwarmTask task) => task.Status.State >= TaskState.Assigned
        && view.Nodes.Get(task.NodeId) is { } node && (node.Status?.State != NodeState.Down || OutageGrace.Keeps(node, task));

    /// <summary>A service that was removed and created again was never declared together with itself.</summary>
    private static bool WereDeclaredTogether(StoreView view, string project, SwarmTask one, SwarmTask other, WrittenData data)
    {
        return Wording.ServiceOf(one) != Wording.ServiceOf(other)
            && DeploymentRecords.Of(view, project).Exists(record => Writes(record, one) && Writes(record, other));

        bool Writes(DeploymentRecord record, SwarmTask task) => DeclaredIn(record, task) is { } spec && data.IsWrittenBy(spec, task);
    }

    private static ServiceSpec? DeclaredIn(DeploymentRecord record, SwarmTask task) =>
        record.Services.FirstOrDefault(member => !member.IsBystander && member.Spec?.Annotations.Name == Wording.ServiceOf(task))?.Spec;

    /// <summary>The usual case, in which a task has given nothing up. It spares the comparison of mounts.</summary>
    private static bool IsSettled(StoreView view, SwarmTask task) =>
        view.Services.Get(task.ServiceId) is { } service && DirtyCheck.HasRevision(service, task) && !IsRolledBack(service);

    private static bool IsRolledBack(Service service) => service.UpdateStatus?.State >= State.UpdateRollbackStarted;
}
