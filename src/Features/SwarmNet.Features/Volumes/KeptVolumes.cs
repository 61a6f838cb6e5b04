using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// Decides which of a slot's volumes it never starts without. A policy that somebody has named covers all but scratch. The default
/// covers those of which the slot's copy is the only one. Pure.
/// </summary>
internal static class KeptVolumes
{
    /// <summary>Those of a task. Its service may be gone.</summary>
    public static List<VolumeUse> Of(StoreView view, SwarmTask task) =>
        view.Services.Get(task.ServiceId)?.Spec is { } spec ? Of(view, spec, VolumeUse.Of(task)) : [];

    /// <summary>Those among the volumes of one slot.</summary>
    public static List<VolumeUse> Of(StoreView view, ServiceSpec spec, List<VolumeUse> uses)
    {
        if (uses.Count == 0 || VolumePolicy.Of(view, spec) is not { Stays: true } policy)
        {
            return [];
        }

        var lasting = uses.FindAll(use => !use.IsScratch);
        return policy.IsDefault ? [.. lasting.Select(use => ByDefault(view, spec, use)).OfType<VolumeUse>()] : lasting;
    }

    /// <summary>Whether a slot that waits for its data has written to this copy.</summary>
    public static bool Protects(StoreView view, NodeVolume volume) => volume.Users.Concat(volume.LeftBy).Any(slot =>
        WriterOf(view, slot)?.Spec is { } spec && VolumePolicy.Of(view, spec).Stays && !IsLoose(view, spec, volume, slot));

    /// <summary>Whether a service that waits for its data mounts this name.</summary>
    public static bool Protects(StoreView view, string name) =>
        view.Services.All.Any(service => VolumeUse.NamesOf(service.Spec).Contains(name) && VolumePolicy.Of(view, service.Spec).Stays);

    /// <summary>Whether a copy has users, and all of them may start without it.</summary>
    public static bool IsLoose(StoreView view, NodeVolume volume) => volume is { Keepers.Count: 0, Users.Count: > 0 }
        && volume.Users.All(slot => WriterOf(view, slot)?.Spec is { } spec && IsLoose(view, spec, volume, slot));

    /// <summary>The slots that scaling down removes last: those with the oldest data, and among equals those that run.</summary>
    public static List<ulong> SlotsByAge(StoreView view, Service service)
    {
        if (!VolumePolicy.Of(view, service.Spec).Stays)
        {
            return [];
        }

        var tasks = view.TasksOfService(service.Id).Where(task => task.IsRunnable()).ToList();
        var waiting = tasks.Where(task => VolumeRouter.AwaitsLostNode(view, task)).ToHashSet();
        tasks.RemoveAll(task => waiting.Contains(task) && DeadHosts.IsInterchangeable(view, service, task));
        var names = tasks.SelectMany(VolumeUse.Of).Select(use => use.Name).ToHashSet();
        var copies = VolumeCopy.Where(view, volume => names.Contains(volume.Name)).ToLookup(copy => copy.Name);
        var written = (
            from task in tasks
            from use in VolumeUse.Of(task)
            from copy in copies[use.Name]
            where use.IsWritable && copy.Volume.Users.Contains(use.Slot)
            orderby !copy.Volume.Keepers.Contains(use.Slot), copy.Volume.WrittenSince?.Seconds ?? 0, waiting.Contains(task), task.Slot
            select (task.Slot, use.IsPerSlot)).ToList();
        var pinned = tasks.Where(task => HostPaths.HostPin.Of(view, task) is not null)
            .OrderBy(task => (HostPaths.HostPathRules.ArePerSlot(task) && waiting.Contains(task), task.Slot)).Select(task => task.Slot);

        // Among replicas that share a name, only the oldest copy matters. The others are removed as in Docker.
        return [.. pinned.Concat(written.Where((one, index) => index == 0 || one.IsPerSlot).Select(one => one.Slot)).Distinct()];
    }

    private static bool IsLoose(StoreView view, ServiceSpec spec, NodeVolume volume, string slot)
    {
        // A volume that the service no longer mounts may be all that is left of its data.
        if (VolumeUse.Of(spec, VolumeUse.NumberOf(slot)).Find(one => one.Name == volume.Name) is not { } use)
        {
            return false;
        }

        var isOwn = volume.Keepers.Contains(slot) || use.IsPerSlot || (use.IsAloneIn(spec) && VolumeUse.NumberOf(slot) <= 1);
        return use.IsScratch || (!isOwn && VolumePolicy.Of(view, spec).IsDefault && !HasOnlyCopy(use, VolumeCopy.Named(view, use.Name)));
    }

    private static VolumeUse? ByDefault(StoreView view, ServiceSpec spec, VolumeUse use)
    {
        if (use.IsWritable && use.IsAloneIn(spec))
        {
            return use;
        }

        var copies = VolumeCopy.Named(view, use.Name);
        if (copies.Exists(copy => copy.Volume.Keepers.Contains(use.Slot)))
        {
            return use;
        }

        if (use.IsWritable && IsFurtherReplica(spec, use, copies))
        {
            return HasOnlyCopy(use, copies) ? use : null;
        }

        return HasSingleWriter(view, spec, use, copies) ? use with { IsShared = true } : null;
    }

    /// <summary>Whether the service's replicas have all written to one copy, and the slot is among them.</summary>
    private static bool HasOnlyCopy(VolumeUse use, List<VolumeCopy> copies) =>
        copies.FindAll(copy => copy.IsWrittenBy(VolumeUse.ServiceOf(use.Slot))) is [var only] && only.Volume.Users.Contains(use.Slot);

    /// <summary>Whether the service was scaled up from one replica, or the slot has written to a copy of its own.</summary>
    private static bool IsFurtherReplica(ServiceSpec spec, VolumeUse use, List<VolumeCopy> copies) => copies.Exists(copy =>
        copy.IsKeptBy(spec.Annotations.Name) || (copy.Volume.Keepers.Count == 0 && copy.Volume.Users.Contains(use.Slot)));

    /// <summary>Whether another service has written the only copy, or is going to.</summary>
    private static bool HasSingleWriter(StoreView view, ServiceSpec spec, VolumeUse use, List<VolumeCopy> copies) =>
        copies.Exists(copy => copy.Volume.Keepers.Count > 0 && !copy.IsApartFrom(view, spec))
        || view.Services.All.Select(service => service.Spec).Any(other => other.Annotations.Name != spec.Annotations.Name
            && VolumeUse.NamesOf(other).Contains(use.Name) && VolumeUse.Of(other).Exists(theirs => IsSoleWrite(other, theirs, use.Name))
            && VolumePolicy.Of(view, other).Stays && !VolumeCopy.AreApart(view, spec, other));

    private static bool IsSoleWrite(ServiceSpec spec, VolumeUse use, string name) =>
        use.IsWritable && (use.IsPerSlot || (use.Name == name && use.IsAloneIn(spec)));

    /// <summary>A one-off command writes in slot 0 of its service, which need not be deployed.</summary>
    private static Service? WriterOf(StoreView view, string slot)
    {
        var name = VolumeUse.ServiceOf(slot);
        var service = view.Services.FindByName(name);
        if (service is not null || !slot.EndsWith(".0", StringComparison.Ordinal))
        {
            return service;
        }

        return view.Services.All.FirstOrDefault(job => KnownLabels.OneOffOf.TextIn(job.Spec.Annotations.Labels) == name);
    }
}
