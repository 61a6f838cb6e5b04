using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Handovers;

/// <summary>How far a project's task on a drained node is from the point at which it only has to stop.</summary>
internal enum Readiness
{
    /// <summary>It does not stop first, has stopped, or cannot go for now. No other task waits for it.</summary>
    Apart,

    /// <summary>Its successor is being prepared, or its volumes are being copied.</summary>
    Preparing,

    Ready,
}

/// <summary>Finds a task's <see cref="Readiness"/>. Pure.</summary>
internal static class DrainReadiness
{
    /// <summary>The longest wait for a dependency that is starting.</summary>
    public static readonly TimeSpan DependencyTimeout = TimeSpan.FromMinutes(1);

    /// <summary>A host that shuts down cannot wait.</summary>
    public static bool IsOnDrainedNode(StoreView view, SwarmTask task) => view.Nodes.Get(task.NodeId)
        is { Spec.Availability: NodeAvailability.Drain, Status.State: not NodeState.Down, Description: not { IsShuttingDown: true } };

    public static bool HasVolumes(SwarmTask task) =>
        task.Spec.Container?.Mounts.Any(mount => mount.Type == Mount.Types.MountType.Volume) == true;

    public static VolumeMove? PrecopyOf(StoreView view, SwarmTask task) =>
        Precopies.Of(view.Nodes.Get(task.NodeId), VolumeUse.NamesOf(task));

    /// <summary>The services that must run before this one starts.</summary>
    public static IEnumerable<(Service Service, DependencyCondition Condition)> DependenciesOf(StoreView view, SwarmTask task) =>
        from dependency in view.Services.Get(task.ServiceId) is { } own ? DependenciesFeature.Of(own.Spec) : []
        let service = view.Services.FindByName(dependency.Service)
        where service is not null && dependency.Condition != DependencyCondition.Completed
        select (service, dependency.Condition);

    public static Readiness Of(StoreView view, SwarmTask task, DateTimeOffset now)
    {
        if (!Precopies.IsServing(task) || !IsOnDrainedNode(view, task)
            || view.Services.Get(task.ServiceId) is not { JobStatus: null, Spec.Replicated: not null } service
            || MoveLabels.IsStartFirst(service.Spec))
        {
            return Readiness.Apart;
        }

        return HasVolumes(task) || Precopies.Keeps(view, task) ? OfVolumes(view, task) : OfSuccessor(view, service, task, now);
    }

    private static Readiness OfVolumes(StoreView view, SwarmTask task)
    {
        if (PrecopyOf(view, task) is { } move)
        {
            return Precopies.IsWaiting(move) ? Readiness.Ready : Readiness.Preparing;
        }

        var names = VolumeUse.NamesOf(task);
        var hasFailed = view.Nodes.Get(task.NodeId)!.VolumeMoves.Any(failed => failed.Names.Intersect(names).Any());
        var willMove = !hasFailed && Precopies.Keeps(view, task) && StrandedTasks.Explain(view, task) is null;
        return willMove ? Readiness.Preparing : Readiness.Apart;
    }

    private static Readiness OfSuccessor(StoreView view, Service service, SwarmTask task, DateTimeOffset now)
    {
        var successor = view.TasksOfSlot(SlotKey.Of(task)).FirstOrDefault(one => one.IsRunnable() && one.Lineage?.MovedFrom == task.Id);
        if (successor is { Status.State: TaskState.Ready })
        {
            var mayWait = now - successor.StateTime() < DependencyTimeout;
            return mayWait && DependenciesOf(view, task).Any(one => IsStarting(view, one.Service)) ? Readiness.Preparing : Readiness.Ready;
        }

        var hasFailed = successor is not null && (successor.IsFinished() || successor.Status.Err.Length > 0);
        var isOverdue = task.IsMoving() && now - task.Lineage.Move.Since.ToDateTimeOffset() >= MoveLabels.TimeoutOf(service.Spec);
        return hasFailed || isOverdue ? Readiness.Apart : Readiness.Preparing;
    }

    private static bool IsStarting(StoreView view, Service service) =>
        view.TasksOfService(service.Id).Where(task => task.IsRunnable() && !task.IsFinished()).ToList() is [_, ..] tasks
        && !tasks.Exists(Precopies.IsServing);
}
