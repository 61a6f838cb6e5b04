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
        if (view.Cluster is not { HasSafeDefaults: true } cluster || spec.Task?.Container is null
            || spec is { Replicated: null, Global: null })
        {
            return false;
        }

        // Under "swarm up", they have become named volumes.
        if (KnownLabels.ProjectGroup.TextIn(spec.Annotations?.Labels) is not null)
        {
            return false;
        }

        var policy = KnownLabels.VolumePolicy;
        return (policy.TextIn(spec.Annotations?.Labels) ?? policy.TextIn(cluster.Spec?.Annotations?.Labels)) != "anywhere";
    }

    /// <summary>The written volumes that the next task of a slot mounts; null if its anonymous volumes end with it.</summary>
    public static SlotVolumeList? ForNextTask(StoreView view, Service service, SlotKey slot)
    {
        if (service.JobStatus is not null || !AreKept(view, service.Spec))
        {
            return null;
        }

        var mounted = (Find(view, slot)?.Volumes ?? []).Where(volume => IsMounted(service.Spec.Task.Container, volume));
        return new() { Volumes = { mounted.Select(volume => new SlotVolume(volume) { TaskCreatedAt = null }) } };
    }

    /// <summary>Whether a task of the service has written to an anonymous volume.</summary>
    public static bool HasAny(StoreView view, Service service) => OfService(view, service.Id).Any();

    /// <summary>The names of all written volumes of a service, also of those that were left behind.</summary>
    public static HashSet<string> NamesOf(StoreView view, Service service) =>
    [
        .. OfService(view, service.Id).SelectMany(secret => secret.SlotVolumes.Volumes.Concat(secret.SlotVolumes.LeftBehind))
            .Select(volume => volume.Name),
    ];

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
    private static bool IsMounted(ContainerSpec spec, SlotVolume volume)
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
