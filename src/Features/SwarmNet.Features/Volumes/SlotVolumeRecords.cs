using Google.Protobuf;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>Which anonymous volumes each slot has. Its record is on an internal secret, from the first write to one of them.</summary>
internal static class SlotVolumeRecords
{
    private const string Prefix = "slot-volumes:";

    public static IEnumerable<Secret> All(StoreView view) => view.Secrets.WithIdPrefix(Prefix);

    public static IEnumerable<Secret> OfService(StoreView view, string serviceId) => view.Secrets.WithIdPrefix($"{Prefix}{serviceId}:");

    public static SlotVolumeRecord? Find(StoreView view, SlotKey slot) => view.Secrets.Get(IdOf(slot))?.SlotVolumes;

    public static SlotKey SlotOf(SlotVolumeRecord record) => new(record.ServiceId, record.Slot, record.NodeId);

    /// <summary>Whether the anonymous volumes of the service's new tasks belong to their slots.</summary>
    public static bool AreKept(StoreView view, ServiceSpec spec)
    {
        // Under "swarm up", they have become named volumes.
        return spec is { Task.Container: not null } and not { Replicated: null, Global: null }
            && KnownLabels.ProjectGroup.TextIn(spec.Annotations?.Labels) is null && VolumePolicy.Of(view, spec).Kind != PolicyKind.Anywhere;
    }

    /// <summary>The volumes with data that the next task of a slot mounts; null if its anonymous volumes end with it.</summary>
    public static SlotVolumeList? ForNextTask(StoreView view, Service service, SlotKey slot)
    {
        if (service.JobStatus is not null || !AreKept(view, service.Spec))
        {
            return null;
        }

        var container = service.Spec.Task.Container;
        var mounted = (Find(view, slot)?.Volumes ?? [])
            .Where(volume => IsMounted(container, volume) && MountRules.Classify(container, volume).IsData);
        return new() { Volumes = { mounted.Select(volume => new SlotVolume(volume) { TaskCreatedAt = null }) } };
    }

    /// <summary>Whether a task of the service has written to an anonymous volume.</summary>
    public static bool HasAny(StoreView view, Service service) => OfService(view, service.Id).Any();

    /// <summary>All written volumes of a service, also those that were left behind.</summary>
    public static IEnumerable<SlotVolume> VolumesOf(StoreView view, Service service) =>
        OfService(view, service.Id).SelectMany(secret => secret.SlotVolumes.Volumes.Concat(secret.SlotVolumes.LeftBehind));

    /// <summary>The copies of a volume that nobody has given up.</summary>
    public static List<VolumeCopy> CopiesOf(StoreView view, SlotVolume volume) =>
        VolumeCopy.Named(view, volume.Name).FindAll(copy => !copy.Volume.IsReleased);

    /// <summary>Gives a pending task new anonymous volumes. The slot's earlier ones stay on record.</summary>
    public static void StartAnew(StoreTransaction transaction, SwarmTask task)
    {
        transaction.Update(new SwarmTask(task) { SlotVolumes = new() });
        if (Find(transaction.View, SlotKey.Of(task))?.Clone() is { } record)
        {
            foreach (var volume in record.Volumes.Where(one => task.SlotVolumes.Volumes.Any(own => own.Name == one.Name)).ToList())
            {
                volume.IsGivenUp = true;
                LeaveBehind(transaction, record, volume, VolumeUse.SlotOf(task));
            }

            Put(transaction, record);
        }
    }

    /// <summary>Notes that the slot goes on without a volume. The caller stores the record.</summary>
    public static void LeaveBehind(StoreTransaction transaction, SlotVolumeRecord record, SlotVolume volume, string slot)
    {
        record.LeftBehind.Where(old => VolumeCopy.Named(transaction.View, old.Name).Count == 0).ToList()
            .ForEach(gone => record.LeftBehind.Remove(gone));
        record.Volumes.Remove(volume);
        record.LeftBehind.Add(volume);
        foreach (var copy in VolumeCopy.Named(transaction.View, volume.Name).Where(copy => copy.Volume.Users.Contains(slot)))
        {
            copy.Change(transaction, left =>
            {
                left.Users.Remove(slot);
                left.LeftBy.Add(slot);
            });
        }
    }

    public static void Put(StoreTransaction transaction, SlotVolumeRecord record)
    {
        var id = IdOf(SlotOf(record));
        if (transaction.View.Secrets.Get(id) is { } stored)
        {
            transaction.Update(new Secret(stored) { SlotVolumes = record });
            return;
        }

        // A secret without data counts as damaged.
        var secret = InternalRecords.New(id, ByteString.CopyFromUtf8("-"));
        secret.SlotVolumes = record;
        transaction.Create(secret);
    }

    /// <summary>An image's volume stays mounted also if a later image does not declare it, because only nodes know the images.</summary>
    public static bool IsMounted(ContainerSpec spec, SlotVolume volume)
    {
        if (spec.Mounts.FirstOrDefault(mount => mount.Target.TrimEnd('/') == volume.Path) is { } own)
        {
            return SlotVolumeRules.IsAnonymous(own);
        }

        return volume.IsOfImage
            || spec.Mounts.Any(mount => SlotVolumeRules.IsAnonymous(mount) && mount.Target.Contains("{{", StringComparison.Ordinal));
    }

    private static string IdOf(SlotKey slot) => $"{Prefix}{slot.ServiceId}:{slot.Slot}:{slot.NodeId}";
}
