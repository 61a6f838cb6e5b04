using SwarmNet.Manager.Files;
using SwarmNet.Manager.Orchestrators;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Features.Dependencies;

/// <summary>
/// In a rotation, a service gets the new version of a secret or config after those of its dependencies that use it too, also through
/// others. If one of them fails, the service goes on waiting. Pure.
/// </summary>
internal static class RotationOrder
{
    /// <summary>The IDs of the rotated secrets and configs that a rollback of the service would take away.</summary>
    public static IEnumerable<string> NewlyRotated(this Service service) =>
        service.RotatedFiles.Intersect(StoredFile.IdsIn(service.Spec.Task)).Except(StoredFile.IdsIn(service.PreviousSpec?.Task));

    /// <summary>The first dependency that does not work with the new version yet. Null if there is none.</summary>
    public static UnmetDependency? Unmet(StoreView view, Service service)
    {
        var awaited = Awaited(view, service)
            .OrderBy(other => other.IsOnHold()).ThenBy(other => other.Spec.Annotations.Name, StringComparer.Ordinal).FirstOrDefault();
        if (awaited is null)
        {
            return null;
        }

        var condition = MustComplete(view, awaited) ? DependencyCondition.Completed : DependencyCondition.Healthy;
        return new(new ServiceDependency(awaited.Spec.Annotations.Name, condition, IsOptional: false).Reason());
    }

    /// <summary>The dependencies that do not work with the new version yet.</summary>
    public static IEnumerable<Service> Awaited(StoreView view, Service service)
    {
        if (service.NewlyRotated().ToHashSet() is not { Count: > 0 } files)
        {
            return [];
        }

        return view.Services.All.Where(other => other.RotatedFiles.Count > 0 && files.Overlaps(StoredFile.IdsIn(other.Spec.Task)))
            .Where(other => DependenciesFeature.DependsOn(view, service.Spec, other.Spec.Annotations.Name) && !IsThrough(view, other));
    }

    private static bool MustComplete(StoreView view, Service service) =>
        Migrations.Of(view, view.Services.All).Any(job => job.Id == service.Id);

    private static bool IsThrough(StoreView view, Service service)
    {
        // A job gets the new version at its next run.
        if (service.JobStatus is not null || service.IsStopped())
        {
            return true;
        }

        if (service.IsOnHold())
        {
            return false;
        }

        var wanted = UnmetDependency.Wanted(view, service);
        var completed = Migrations.CompletedSlots(view, service);
        if (completed >= wanted)
        {
            return true;
        }

        if (service.UpdateStatus?.State == State.UpdatePaused || MustComplete(view, service))
        {
            return false;
        }

        var running = view.TasksOfService(service.Id).Where(task => task.IsRunnable() && task.Status.State == TaskState.Running).ToList();
        return completed + running.Count >= wanted
            && !running.Exists(task => DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId)));
    }
}
