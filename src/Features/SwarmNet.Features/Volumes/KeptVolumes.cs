namespace SwarmNet.Features.Volumes;

/// <summary>
/// Decides which of a slot's volumes it never starts without. A policy that somebody has named covers all of them. The default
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
        if (uses.Count == 0 || !VolumePolicy.Stays(view, spec))
        {
            return [];
        }

        return VolumePolicy.IsDefault(view, spec) ? [.. uses.Select(use => ByDefault(view, spec, use)).OfType<VolumeUse>()] : uses;
    }

    /// <summary>Whether the default covers what a slot has written to a copy.</summary>
    public static bool IsKeptByDefault(ServiceSpec spec, NodeVolume volume, string slot)
    {
        if (volume.Keepers.Contains(slot))
        {
            return true;
        }

        // A volume that the service no longer mounts may be all that is left of its data.
        var use = VolumeUse.Of(spec, VolumeUse.NumberOf(slot)).Find(one => one.Name == volume.Name);
        return use is null || use.IsPerSlot || (use.IsAloneIn(spec) && VolumeUse.NumberOf(slot) <= 1);
    }

    /// <summary>The slots that scaling down removes last: those with the oldest data come first.</summary>
    public static List<ulong> SlotsByAge(StoreView view, Service service)
    {
        if (!SafeDefaults.AreOn(view) || !VolumePolicy.Stays(view, service.Spec))
        {
            return [];
        }

        var tasks = view.TasksOfService(service.Id).Where(task => task.IsRunnable()).ToList();
        var names = tasks.SelectMany(VolumeUse.Of).Select(use => use.Name).ToHashSet();
        var copies = VolumeCopy.Where(view, volume => names.Contains(volume.Name)).ToLookup(copy => copy.Name);
        var written = (
            from task in tasks
            from use in VolumeUse.Of(task)
            from copy in copies[use.Name]
            where use.IsWritable && copy.Volume.Users.Contains(use.Slot)
            orderby !copy.Volume.Keepers.Contains(use.Slot), copy.Volume.WrittenSince?.Seconds ?? 0, task.Slot
            select (task.Slot, use.IsPerSlot)).ToList();
        var pinned = tasks.Where(task => HostPaths.HostPin.Of(view, task) is not null).Select(task => task.Slot).Order();

        // Among replicas that share a name, only the oldest copy matters. The others are removed as in Docker.
        return [.. pinned.Concat(written.Where((one, index) => index == 0 || one.IsPerSlot).Select(one => one.Slot)).Distinct()];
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
            return null;
        }

        return HasSingleWriter(view, spec, use, copies) ? use with { IsShared = true } : null;
    }

    /// <summary>Whether the service was scaled up from one replica, or the slot has written to a copy of its own.</summary>
    private static bool IsFurtherReplica(ServiceSpec spec, VolumeUse use, List<VolumeCopy> copies) => copies.Exists(copy =>
        copy.IsKeptBy(spec.Annotations.Name) || (copy.Volume.Keepers.Count == 0 && copy.Volume.Users.Contains(use.Slot)));

    /// <summary>Whether another service has written the only copy, or is going to.</summary>
    private static bool HasSingleWriter(StoreView view, ServiceSpec spec, VolumeUse use, List<VolumeCopy> copies) =>
        copies.Exists(copy => copy.Volume.Keepers.Count > 0 && !copy.IsApartFrom(view, spec))
        || view.Services.All.Select(service => service.Spec).Any(other => other.Annotations.Name != spec.Annotations.Name
            && VolumeUse.NamesOf(other).Contains(use.Name) && VolumeUse.Of(other).Exists(theirs => IsSoleWrite(other, theirs, use.Name))
            && VolumePolicy.Stays(view, other) && !VolumePolicy.AreApart(view, spec, other));

    private static bool IsSoleWrite(ServiceSpec spec, VolumeUse use, string name) =>
        use.IsWritable && (use.IsPerSlot || (use.Name == name && use.IsAloneIn(spec)));
}
