using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.Volumes;

/// <summary>What <c>why</c> says about data that a service's tasks no longer have. Pure.</summary>
internal static class LeftData
{
    public static IEnumerable<Reason> Explain(StoreView view, Service service)
    {
        var (spec, name) = (service.Spec, service.Spec.Annotations.Name);
        var anonymous = SlotVolumeRecords.VolumesOf(view, service).ToLookup(volume => volume.Name);
        bool IsOwn(string slot) => VolumeUse.IsSlotOf(slot, name);
        foreach (var copy in VolumeCopy.Where(view, volume => volume.LeftBy.Any(IsOwn)))
        {
            var slots = Wording.List(copy.Volume.LeftBy.Where(IsOwn));
            var policy = VolumePolicy.Of(view, spec);
            var isAccepted = policy.Kind == PolicyKind.Anywhere || (policy.IsDefault && !KeptVolumes.Protects(view, copy.Volume));
            if (anonymous[copy.Name].FirstOrDefault() is not { } volume)
            {
                var move = $"move it to the task's node (`swarm volume move --from {copy.NodeName} {copy.Name} NODE`)";
                var text = $"started on another node without its earlier data, which is in volume {copy.Name} on {copy.NodeName}";
                yield return new(slots, text, $"{move}, or {GiveUp(view, copy)}") { IsNote = isAccepted };
            }
            else if (MountRules.Classify(spec.Task.Container, volume).IsData)
            {
                // The slot has gone on with a volume of another name, so a move would not give this one back.
                var text = $"started without its earlier data in {Wording.Plain(volume.Path)}, which is on {copy.NodeName}";
                yield return new(slots, text, $"{Export(copy)}, or {GiveUp(view, copy)}") { IsNote = isAccepted || volume.IsGivenUp };
            }
        }

        foreach (var reason in Unmounted(view, service).Concat(ChangedLate(view, spec)))
        {
            yield return reason;
        }
    }

    /// <summary>An automatic rollback, or the policy <c>anywhere</c>, has taken the mount of an anonymous volume away.</summary>
    private static IEnumerable<Reason> Unmounted(StoreView view, Service service) =>
        from secret in SlotVolumeRecords.OfService(view, service.Id)
        let mounted = SlotVolumeRecords.ForNextTask(view, service, SlotVolumeRecords.SlotOf(secret.SlotVolumes))?.Volumes ?? []
        from volume in secret.SlotVolumes.Volumes.ExceptBy(mounted.Select(one => one.Name), one => one.Name)
        where MountRules.Classify(service.Spec.Task.Container, volume).IsData
        from copy in SlotVolumeRecords.CopiesOf(view, volume)
        select new Reason(
            service.Spec.Annotations.Name,
            $"no longer mounts its earlier data in {Wording.Plain(volume.Path)}, which is on {copy.NodeName}",
            $"{Export(copy)}, or {GiveUp(view, copy)}")
        {
            IsNote = true,
        };

    /// <summary>A task went on writing on a host that the managers took for dead.</summary>
    private static IEnumerable<Reason> ChangedLate(StoreView view, ServiceSpec spec) =>
        from copy in VolumeCopy.Where(view, volume => volume is { IsReleased: true, WasReleasedUnchanged: true })
        where copy.Volume.Contents >= VolumeContents.Data && VolumeUse.NamesOf(spec).Contains(copy.Name)
        select new Reason(
            spec.Annotations.Name,
            $"started without what a task wrote to volume {copy.Name} on {copy.NodeName} while that host was out of reach",
            $"{Export(copy)}, or delete it (`swarm volume rm --node {copy.NodeName} {copy.Name}`)");

    private static string Export(VolumeCopy copy) => $"get its files (`swarm volume export --node {copy.NodeName} {copy.Name}`)";

    private static string GiveUp(StoreView view, VolumeCopy copy) => $"give it up ({VolumeRemedies.Release(view, copy)})";
}
