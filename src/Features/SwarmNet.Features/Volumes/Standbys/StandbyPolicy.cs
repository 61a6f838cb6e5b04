using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>What services ask for with the labels of standby copies. Pure.</summary>
/// <param name="Period">The time between two copies.</param>
/// <param name="Freeze">The longest freeze.</param>
/// <param name="Failover">The lease after which a copy takes over by itself; null if only a command does that.</param>
internal sealed record StandbyPolicy(TimeSpan Period, TimeSpan Freeze, TimeSpan? Failover)
{
    /// <summary>The limit that a label sets for <see cref="AcceptedLoss"/>.</summary>
    public TimeSpan? MaxLoss { get; init; }

    /// <summary>Whether the old tasks may still run when a standby copy takes over.</summary>
    public bool WaivesFence { get; init; }

    /// <summary>The greatest age at which a standby copy of these volumes takes over by itself.</summary>
    public TimeSpan AcceptedLoss(List<VolumeCopy> copies) =>
        MaxLoss ?? (3 * Period) + TimeSpan.FromMilliseconds(copies.Max(copy => copy.Volume.Attempt?.CopyMilliseconds) ?? 0);

    /// <summary>Null if the service has no standby copies.</summary>
    public static StandbyPolicy? Of(ServiceSpec? spec) => spec?.Annotations?.Labels is { Count: > 0 } labels
        && KnownLabels.VolumeCopyEvery.ReadOrDefault(labels) is { } period
        ? new(period, KnownLabels.VolumeCopyFreeze.ReadOrDefault(labels)!.Value, KnownLabels.VolumeFailover.ReadOrDefault(labels))
        {
            MaxLoss = KnownLabels.VolumeMaxLoss.ReadOrDefault(labels),
            WaivesFence = KnownLabels.VolumeFence.TextIn(labels) == "false",
        }
        : null;

    /// <summary>A group is copied and fails over as a whole if any of its services asks for that.</summary>
    public static StandbyPolicy? Of(VolumeGroup group) =>
        group.Members.Select(member => Of(member.Spec)).OfType<StandbyPolicy>().ToList() is { Count: > 0 } all
            ? new(all.Min(one => one.Period), all.Min(one => one.Freeze), all.Max(one => one.Failover))
            {
                MaxLoss = all.Min(one => one.MaxLoss),
                WaivesFence = group.Members.All(member => Of(member.Spec)?.WaivesFence == true),
            }
            : null;

    /// <summary>Null if the copy's volume has no standby copies.</summary>
    public static StandbyPolicy? Of(StoreView view, VolumeCopy copy) =>
        view.Services.All.Any(service => Of(service.Spec) is not null) ? Of(VolumeGroup.Of(view, [copy])) : null;

    /// <summary>The current copies that a service with standby copies has written to or would use.</summary>
    public static IEnumerable<VolumeCopy> Homes(StoreView view, ServiceSpec spec) => Of(spec) is null ? []
        : VolumeUse.SlotsOf(spec).SelectMany(slot => VolumeUse.Of(spec, slot)).SelectMany(use => VolumeCopy.Homes(view, spec, use).Take(1))
            .Where(copy => copy.Stamp is not null || copy.IsOwned).DistinctBy(copy => (copy.NodeId, copy.Name));

    /// <summary>The volumes of a group that a copy must have. A service that runs anywhere can do without its own.</summary>
    public static List<VolumeCopy> Needed(StoreView view, VolumeGroup group) =>
        group.Copies.FindAll(copy => !copy.Volume.IsReleased && (copy.Stamp is not null || KeptVolumes.Protects(view, copy.Volume)));

    /// <exception cref="FormatException">The labels cannot have their effect on this service.</exception>
    public static void Check(ServiceSpec spec)
    {
        var every = KnownLabels.VolumeCopyEvery;
        var needy = Array.Find<LabelDefinition>(
            [KnownLabels.VolumeFailover, KnownLabels.VolumeCopyFreeze, KnownLabels.VolumeMaxLoss, KnownLabels.VolumeFence],
            one => one.TextIn(spec.Annotations.Labels) is not null);
        var obstacle = Of(spec) is null ? needy is null ? null : $"{needy} needs the label {every}, such as {every}=5m"
            : spec.Replicated is null ? $"{every} is for replicated services, and not for jobs or global services"
            : VolumePolicy.LabelOf(spec.Annotations) == PolicyKind.Anywhere
                ? $"{every} needs the volume policy stay or follow, and not anywhere"
            : VolumeUse.Of(spec).Count == 0 ? $"{every} needs a named local volume: mount one where the service keeps its data"
            : VolumeUse.Of(spec).Find(use => use.IsFixed) is { } pinned
                ? $"{every} cannot copy volume {pinned.Name}, which has driver options: use a volume without them"
            : VolumeUse.SharedByReplicas(spec) is { } shared
                ? $"{every} needs a volume for each replica, but all mount {shared}: name it {shared}-{{{{.Task.Slot}}}}"
            : null;
        if (obstacle is not null)
        {
            throw new FormatException($"the label {obstacle}");
        }
    }
}
