using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Orchestrators;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Dependencies;

/// <summary>
/// The services of <c>swarm up</c> are updated after those that they depend on, as under Compose. A service's name does not resolve while
/// it has no running task, and a proxy such as nginx exits if it starts in that time.
/// </summary>
internal static class DependencyOrder
{
    /// <summary>The first dependency whose new version is still to come. Null if there is none.</summary>
    public static UnmetDependency? Unmet(StoreView view, Service service)
    {
        if (KnownLabels.ProjectGroup.TextIn(service.Spec.Annotations.Labels) is null)
        {
            return null;
        }

        var awaited = DependenciesFeature.Of(service.Spec).FirstOrDefault(dependency =>
            dependency.Condition != DependencyCondition.Completed
            && view.Services.FindByName(dependency.Service) is { } other && IsComing(view, other));
        return awaited is null ? null : new(awaited.Reason());
    }

    /// <summary>A version that has failed is not waited for: the deployment reports that failure.</summary>
    private static bool IsComing(StoreView view, Service service)
    {
        if (service.JobStatus is not null || service.IsStopped() || UnmetDependency.Wanted(view, service) == 0)
        {
            return false;
        }

        if (service.IsOnHold())
        {
            return true;
        }

        var current = view.TasksOfService(service.Id).Where(task => !DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId)))
            .ToList();
        if (current.Exists(task => task.IsRunnable() && task.Status.State == TaskState.Running))
        {
            return false;
        }

        // A service that has just been created or changed has no status yet.
        return service.UpdateStatus is { } status
            ? status.State is State.UpdateUpdating or State.UpdateRollbackStarted
            : !current.Exists(HasEndedSinceChange);

        bool HasEndedSinceChange(SwarmTask task) =>
            task.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected && DirtyCheck.HasRevision(service, task);
    }
}
