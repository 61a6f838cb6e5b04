using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>Judges what a change of a service would do to the data in its anonymous volumes, whichever client asks. Pure.</summary>
internal static class SlotChanges
{
    /// <summary>Refuses a specification that would start without such data, or whose image that data would hide.</summary>
    /// <param name="view">The store with the change.</param>
    /// <param name="before">Null if the service is new, or was created again with its records.</param>
    /// <param name="service">The service with the change.</param>
    public static void Check(StoreView view, ServiceSpec? before, Service service)
    {
        var (after, name) = (service.Spec, service.Spec.Annotations.Name);
        if (!SlotVolumeRecords.HasAny(view, service) || VolumePolicy.Of(view, after).Kind == PolicyKind.Anywhere)
        {
            return;
        }

        var data = DataOf(view, service, before ?? after).ToList();
        var dropped = data.FindAll(volume => (before is null || Mounts(view, before, volume)) && !Mounts(view, after, volume));
        if (dropped.Count > 0)
        {
            throw Refuse.Precondition(Dropping(view, name, dropped));
        }

        bool Hides(ServiceSpec? spec, SlotVolume volume) => spec is not null && Mounts(view, spec, volume)
            && MountRules.Classify(spec.Task.Container, volume) == MountRole.Mixed
            && HiddenRelease.IsOther(volume, spec.Task.Container.Image);

        // A service whose tasks already fail for that reason can still be scaled or stopped. If none runs, another image may be
        // the way back under another name, and its node will tell.
        if (before is not null && after.Replicated?.Replicas != 0 && IsDown(view, service))
        {
            return;
        }

        var keepsImage = before?.Task.Container?.Image == after.Task.Container?.Image;
        var current = SlotVolumeRecords.OfService(view, service.Id).SelectMany(record => record.SlotVolumes.Volumes);
        if (current.FirstOrDefault(volume => Hides(after, volume) && !(keepsImage && Hides(before, volume))
            && SlotVolumeRecords.CopiesOf(view, volume).Count > 0) is { } hiding)
        {
            throw Refuse.Precondition(HiddenRelease.Refusal(name, hiding));
        }
    }

    /// <summary>Says when data makes an update stop a task first, against the service's order.</summary>
    public static IEnumerable<string> WarnOfUpdate(StoreView view, Service before, Service after)
    {
        var isRollback = after.UpdateStatus?.State == UpdateStatus.Types.UpdateState.UpdateRollbackStarted;
        if ((isRollback ? after.Spec.Rollback : after.Spec.Update)?.Order != UpdateConfig.Types.UpdateOrder.StartFirst
            || Equals(before.Spec.Task, after.Spec.Task))
        {
            return [];
        }

        var held = view.TasksOfService(after.Id).Where(task => task.IsRunnable())
            .SelectMany(task => InheritedData(view, after, task)).ToList();
        return held.Count == 0 ? [] :
        [
            $"the update stops each task of {after.Spec.Annotations.Name} before it starts the next, although its order is start-first, "
                + $"because both would write to the data in {Paths(held)}: set the volume policy to anywhere if that data may be lost",
        ];
    }

    /// <summary>Says what becomes of a removed service's data.</summary>
    public static IEnumerable<string> WarnOfRemoval(StoreView earlier, Service removed) =>
        DataOf(earlier, removed, removed.Spec).ToList() is { Count: > 0 } data
            ? [$"the data of {removed.Spec.Annotations.Name} in {Paths(data)} stays on its node: see `swarm volume ls --cluster`"]
            : [];

    /// <summary>The volumes with data that a task would hand on to its successor.</summary>
    public static IEnumerable<SlotVolume> InheritedData(StoreView view, Service service, SwarmTask task) =>
        VolumeUse.AnonymousDataOf(task).Where(volume => Mounts(view, service.Spec, volume));

    private static bool IsDown(StoreView view, Service service) =>
        view.TasksOfService(service.Id).Any(task => task.IsRunnable() || task.Status.State == TaskState.Failed)
        && !view.TasksOfService(service.Id).Any(task => task.Status.State == TaskState.Running);

    private static IEnumerable<SlotVolume> DataOf(StoreView view, Service service, ServiceSpec spec) =>
        SlotVolumeRecords.OfService(view, service.Id).SelectMany(record => record.SlotVolumes.Volumes)
            .Where(volume => MountRules.Classify(spec.Task.Container, volume).IsData && SlotVolumeRecords.CopiesOf(view, volume).Count > 0);

    private static bool Mounts(StoreView view, ServiceSpec spec, SlotVolume volume) =>
        SlotVolumeRecords.AreKept(view, spec) && SlotVolumeRecords.IsMounted(spec.Task.Container, volume);

    private static string Paths(List<SlotVolume> volumes) => Wording.List(volumes.Select(volume => Wording.Plain(volume.Path)).Distinct());

    private static string Dropping(StoreView view, string service, List<SlotVolume> dropped)
    {
        var copy = SlotVolumeRecords.CopiesOf(view, dropped[0])[0];
        var others = dropped.Count > 1 ? $" Do the same for its {Wording.Count(dropped.Count - 1, "other volume")}." : "";
        return $"{service} has data in an anonymous volume at {Paths(dropped)}, and this change would start it without that data. "
            + $"Stop it with `swarm service stop {service}`, and copy the data with "
            + $"`swarm volume export --node {copy.NodeName} {copy.Name} | swarm volume import --node {copy.NodeName} NEW_VOLUME`. "
            + $"Then run {VolumeRemedies.Release(view, copy)}, which keeps the files, and repeat the change.{others} "
            + $"If the data may be lost, set the label {KnownLabels.VolumePolicy}=anywhere instead";
    }
}
