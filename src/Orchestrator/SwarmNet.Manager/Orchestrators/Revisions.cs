using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary><see cref="DirtyCheck"/> for many tasks of one service: it compares each revision once. Not thread-safe.</summary>
public sealed class Revisions
{
    private Dictionary<ulong, Difference>? _known;

    /// <inheritdoc cref="DirtyCheck.IsDirty"/>
    public bool IsDirty(Service service, SwarmTask task, Node? node)
    {
        if (DirtyCheck.HasRevision(service, task))
        {
            return false;
        }

        if (task.Endpoint is not null && !Equals(service.Spec.Endpoint, task.Endpoint.Spec)
            && !CanonicalTask.Of(service.Spec.Endpoint).Equals(CanonicalTask.Of(task.Endpoint.Spec)))
        {
            return true;
        }

        _known ??= [];
        if (!_known.TryGetValue(task.SpecVersion.Index(), out var difference)
            || !ReferenceEquals(difference.Wanted, service.Spec.Task) || !difference.Actual.Equals(task.Spec))
        {
            _known[task.SpecVersion.Index()] = difference = Compare(service.Spec.Task, task.Spec);
        }

        // New credentials for an image that is there already replace nothing.
        return difference.InRest
            || (difference.InCredentials && !HasImage(task))
            || (difference.InPlacement && (node is null || !DirtyCheck.IsPlacementKept(service.Spec.Task, node)));
    }

    private static Difference Compare(TaskSpec ofService, TaskSpec ofTask)
    {
        if (ofService.Equals(ofTask))
        {
            return new(ofService, ofTask, InPlacement: false, InCredentials: false, InRest: false);
        }

        var (wanted, actual) = (CanonicalTask.Of(ofService), CanonicalTask.Of(ofTask));
        var inPlacement = !Equals(wanted.Placement, actual.Placement);
        var inCredentials = !Equals(wanted.Container?.PullOptions, actual.Container?.PullOptions);
        wanted.Placement = actual.Placement;
        wanted.Container?.PullOptions = actual.Container?.PullOptions;
        return new(ofService, ofTask, inPlacement, inCredentials, !wanted.Equals(actual));
    }

    private static bool HasImage(SwarmTask task) => task.IsRunnable() && task.Status.State is >= TaskState.Ready and <= TaskState.Running;

    private sealed record Difference(TaskSpec Wanted, TaskSpec Actual, bool InPlacement, bool InCredentials, bool InRest);
}
