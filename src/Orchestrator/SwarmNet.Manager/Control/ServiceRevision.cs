using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Files;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Manager.Control;

/// <summary>What becomes of a service's history when it gets another specification.</summary>
internal static class ServiceRevision
{
    /// <summary>
    /// Puts <paramref name="spec"/> into the clone <paramref name="service"/>. A stock <c>stack deploy</c> updates each secret, each config and then the
    /// service: while a move to new versions is unfinished these count as one update, or a rollback would lead to the very content that failed.
    /// </summary>
    public static void Replace(StoreView view, Service service, ServiceSpec spec, Timestamp now)
    {
        var isMoving = IsMoving(view, service);
        if (!isMoving)
        {
            (service.PreviousSpec, service.PreviousSpecVersion) = (service.Spec, service.SpecVersion);
        }

        // An update that began anew would not watch the tasks that were replaced already.
        if (!isMoving || service.UpdateStatus?.State == State.UpdatePaused || !HaveSameTasks(service.Spec, spec))
        {
            (service.SpecVersion, service.UpdateStatus) = (service.Meta.Version.Clone(), null);
        }

        (var before, service.Spec) = (service.Spec, spec.Clone());
        ServiceHistory.Updated(service, before, now);
    }

    /// <summary>The last step before a service is stored with a specification that it was given: features have their say.</summary>
    public static void Finish(StoreTransaction transaction, Service service)
    {
        foreach (var feature in transaction.View.Features)
        {
            feature.Revise(transaction, service);
        }
    }

    private static bool HaveSameTasks(ServiceSpec a, ServiceSpec b) =>
        CanonicalTask.Of(a.Task).Equals(CanonicalTask.Of(b.Task)) && CanonicalTask.Of(a.Endpoint).Equals(CanonicalTask.Of(b.Endpoint));

    private static bool IsMoving(StoreView view, Service service)
    {
        if (service.PreviousSpec is not { Task.Container: not null } previous || StoredFile.IdsIn(previous.Task).SequenceEqual(StoredFile.IdsIn(service.Spec.Task)))
        {
            return false;
        }

        var isUnfinished = service.UpdateStatus is { } status
            ? status.State is State.UpdateUpdating or State.UpdatePaused
            : view.TasksOfService(service.Id).Any(task => task.IsRunnable() && DirtyCheck.IsDirty(service, task, view.Nodes.Get(task.NodeId)));
        return isUnfinished && HaveSameTasks(WithoutVersions(previous), WithoutVersions(service.Spec));
    }

    /// <summary>A copy without the IDs of its secrets and configs.</summary>
    public static ServiceSpec WithoutVersions(ServiceSpec spec)
    {
        var copy = spec.Clone();
        foreach (var reference in copy.Task.Container?.Secrets ?? [])
        {
            reference.SecretId = string.Empty;
        }

        foreach (var reference in copy.Task.Container?.Configs ?? [])
        {
            reference.ConfigId = string.Empty;
        }

        return copy;
    }
}
