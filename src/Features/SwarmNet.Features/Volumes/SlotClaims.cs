using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// Records that the copies and host paths of a service's only replica are its own, so that scaling never takes them from it. A task
/// becomes the only replica when it starts, and when its service is scaled down.
/// </summary>
internal sealed class SlotClaims : QueueReconciler
{
    private const string AllServices = "";

    public override bool Wants(in StoreEvent change) => change switch
    {
        { Before: SwarmTask { DesiredState: < TaskState.Remove }, After: SwarmTask { DesiredState: TaskState.Remove } task } =>
            VolumeUse.MayHaveAny(task),
        { Before: Service before, After: Service { Spec.Task.Container.Mounts.Count: > 0 } after } => !before.Spec.Equals(after.Spec),
        { Before: Cluster before, After: Cluster after } =>
            before.HasSafeDefaults != after.HasSafeDefaults || !Equals(before.Spec?.Annotations, after.Spec?.Annotations),
        _ => false,
    };

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(
        change.After switch
        {
            SwarmTask task => task.ServiceId,
            Service service => service.Id,
            _ => AllServices,
        },
        now);

    /// <summary>Whether the task's service is meant to have one task at a time, and has no other slot in use.</summary>
    public static bool IsOnlyReplica(StoreView view, ServiceSpec spec, SwarmTask task) =>
        spec is { Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 }
        && KnownLabels.OneOffOf.TextIn(spec.Annotations.Labels) is null
        && !view.TasksOfService(task.ServiceId).Any(other => other.Slot != task.Slot && other.IsRunnable() && !other.IsFinished());

    /// <summary>Makes the slot of a task that has started the keeper of the copies that it has written alone.</summary>
    public static void Claim(StoreTransaction transaction, SwarmTask task)
    {
        foreach (var use in Unclaimed(transaction.View, task))
        {
            foreach (var copy in VolumeCopy.Named(transaction.View, use.Name))
            {
                if (copy.NodeId == task.NodeId)
                {
                    copy.Change(transaction, volume => Keep(volume, use.Slot));
                }
                else if (copy.IsKeptBy(Wording.ServiceOf(task)) || copy.Volume.Users.Contains(use.Slot))
                {
                    copy.Change(transaction, volume => Leave(volume, use.Slot));
                }
            }
        }
    }

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => [AllServices];

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        foreach (var due in (id == AllServices ? view.Tasks.All : view.TasksOfService(id)).Where(task => IsDue(view, task)))
        {
            batch.Add(transaction =>
            {
                if (transaction.View.Tasks.Get(due.Id) is { } task && IsDue(transaction.View, task))
                {
                    Claim(transaction, task);
                    HostPathRecords.Record(transaction, task);
                }

                return true;
            });
        }
    }

    /// <summary>A task on a node that is down claims nothing, because its data may just have been given up.</summary>
    private static bool IsDue(StoreView view, SwarmTask task) => task.AreVolumesRecorded && task.IsRunnable() && !task.IsFinished()
        && view.Nodes.Get(task.NodeId) is { Status.State: not NodeState.Down }
        && (Unclaimed(view, task).Count > 0 || HostPathRecords.AreMissing(view, task));

    private static List<VolumeUse> Unclaimed(StoreView view, SwarmTask task)
    {
        // A claim would draw readers to the copy.
        if (ReaderMigration.IsDue(view) || view.Services.Get(task.ServiceId)?.Spec is not { } spec
            || view.Nodes.Get(task.NodeId) is not { } node)
        {
            return [];
        }

        var uses = VolumeUse.Of(task).FindAll(use => use is { IsWritable: true, IsPerSlot: false }
            && VolumeCopy.On(node, use.Name)?.Volume is { } own && own.Users.Contains(use.Slot) && !own.Keepers.Contains(use.Slot));
        return uses.Count > 0 && IsOnlyReplica(view, spec, task) && VolumePolicy.Of(view, spec).Stays ? uses : [];
    }

    private static void Keep(NodeVolume volume, string slot)
    {
        List<string> keepers = [.. volume.Keepers.Intersect(volume.Users).Where(other => !IsOfSameService(other, slot)), slot];
        volume.Keepers.Clear();
        volume.Keepers.AddRange(keepers);
    }

    /// <summary>The data of a former keeper stays on record as left behind, so that <c>why</c> names it.</summary>
    private static void Leave(NodeVolume volume, string slot)
    {
        foreach (var keeper in volume.Keepers.Where(other => IsOfSameService(other, slot)).ToList())
        {
            volume.Keepers.Remove(keeper);
            volume.Users.Remove(keeper);
            volume.LeftBy.Remove(keeper);
            volume.LeftBy.Add(keeper);
        }

        volume.Users.Remove(slot);
    }

    private static bool IsOfSameService(string slot, string other) => VolumeUse.IsSlotOf(slot, VolumeUse.ServiceOf(other));
}
