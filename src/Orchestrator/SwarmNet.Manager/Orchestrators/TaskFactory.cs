using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>Makes tasks from services.</summary>
internal static class TaskFactory
{
    /// <summary>
    /// A new task, still without an id, of the service's current revision. <paramref name="slot"/> holds those that it comes after, or none. It shares the
    /// service's specification until it is stored.
    /// </summary>
    public static SwarmTask Create(StoreView view, Service service, Slot slot, TaskState desired, DateTimeOffset now)
    {
        var task = new SwarmTask
        {
            Annotations = new Annotations(),
            ServiceAnnotations = service.Spec.Annotations,
            Spec = service.Spec.Task,
            SpecVersion = service.SpecVersion,
            ServiceId = service.Id,
            Slot = slot.Number,
            NodeId = slot.NodeId,
            Status = new TaskStatus { State = TaskState.New, Message = "created", Timestamp = now.ToTimestamp() },
            Endpoint = new Endpoint { Spec = service.Spec.Endpoint },
            DesiredState = desired,
            IsGated = service.IsGated,
            Identity = SlotIdentity.ForNewTask(view, service, slot),
            LogDriver = service.Spec.Task.LogDriver ?? view.Cluster?.Spec?.TaskDefaults?.LogDriver,
            Lineage = new TaskLineage { Generation = (slot.Tasks.Count > 0 ? Slot.Generation(slot.Newest) : 0) + 1 },
        };
        task.Lineage.MayStartSlowly = MayStartSlowly(service);
        foreach (var feature in view.Features)
        {
            feature.PrepareTask(view, service, task);
        }

        if (service.JobStatus is { } job)
        {
            task.JobIteration = job.JobIteration;
        }

        if (slot.Tasks.Count > 0 && service.UpdateStatus?.State
            is UpdateStatus.Types.UpdateState.UpdateUpdating or UpdateStatus.Types.UpdateState.UpdatePaused)
        {
            HandOnOpenPorts(service, slot.Newest, task);
        }

        return task;
    }

    /// <summary>Marks a new task as one that is prepared while <paramref name="old"/> runs, and that gets its network later.</summary>
    public static void PrepareEarly(Service service, SwarmTask task, SwarmTask old)
    {
        task.Lineage.MovedFrom = old.Id;
        task.Identity ??= new TaskIdentity();
        task.Identity.IsPreparedEarly = true;
        task.Identity.AwaitsAddresses = IdentityRules.KeepsAddresses(service);
    }

    /// <summary>Compose never stops a container for its health. An update that is to roll back needs its tasks to fail, though.</summary>
    private static bool MayStartSlowly(Service service) =>
        (ServiceStates.ProjectOf(service.Spec.Annotations) is not null || ReplicaNames.IsAlwaysReached(service.Spec.Task))
        && !(service.UpdateStatus?.State == UpdateStatus.Types.UpdateState.UpdateUpdating
            && service.Spec.Update?.FailureAction == UpdateConfig.Types.FailureAction.Rollback);

    /// <summary>Tells an update's task where the version before it accepted clients, also across tasks that never got healthy.</summary>
    private static void HandOnOpenPorts(Service service, SwarmTask before, SwarmTask task)
    {
        if (before.Status.Listeners is not { } listeners)
        {
            task.Lineage.EarlierOpenPorts.AddRange(before.Lineage?.EarlierOpenPorts ?? []);
        }
        else if (!DirtyCheck.HasRevision(service, before))
        {
            task.Lineage.EarlierOpenPorts.AddRange(listeners.OpenPorts.Take(TaskStatusLimits.MaxListeners));
        }
    }
}
