namespace SwarmNet.Features.Volumes;

/// <summary>
/// Records on a node that a slot has written to its volume there, once for each task. It needs only the task's status, so it also
/// covers Docker Engines, and nodes that fail before they report their volumes.
/// </summary>
internal sealed class VolumeRecorder : QueueReconciler
{
    // Beyond this, a copy forgets the slots of a service that have ended, such as the runs of a job.
    private const int ManySlots = 200;

    public override bool Wants(in StoreEvent change) =>
        change.After is SwarmTask { AreVolumesRecorded: false, Status.State: >= TaskState.Starting } task && VolumeUse.MayHaveAny(task);

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(((SwarmTask)change.After!).Id, now);

    /// <summary>Whether the task has started with a volume or a host path, and that is not recorded yet.</summary>
    public static bool IsDue(SwarmTask task) => !task.AreVolumesRecorded
        && (task.Status.State is TaskState.Starting or TaskState.Running or TaskState.Complete or TaskState.Failed
            || task.Lineage?.RunningSince is not null)
        && (VolumeUse.Of(task).Count > 0 || HostPaths.HostPathRules.WrittenBy(task).Count > 0);

    /// <summary>Records the volumes of a task that has started, or may have.</summary>
    public static void Record(StoreTransaction transaction, SwarmTask task)
    {
        transaction.Update(new SwarmTask(task) { AreVolumesRecorded = true });
        if (transaction.View.Nodes.Get(task.NodeId) is { } node && RecordRoom.IsOverrun(node, task))
        {
            if (task.IsRunnable())
            {
                VolumeMoves.Replace(transaction, transaction.View.Tasks.Get(task.Id)!);
            }

            return;
        }

        var spec = transaction.View.Services.Get(task.ServiceId)?.Spec;
        if (spec?.GlobalJob is null && !IsSuperseded(transaction.View, task))
        {
            transaction.WithOneUpdatePerNode(() =>
            {
                VolumeUse.Of(task).ForEach(use => Record(transaction, spec, task, use));
                SlotClaims.Claim(transaction, task);
                HostPaths.HostPathRecords.Record(transaction, task);
            });
        }
    }

    /// <summary>Makes the copy on a task's node the one with its slot's data.</summary>
    public static void AddUser(StoreTransaction transaction, SwarmTask task, VolumeUse use)
    {
        if (transaction.View.Nodes.Get(task.NodeId)?.Clone() is not { } node)
        {
            return;
        }

        if (node.Volumes.FirstOrDefault(volume => volume.Name == use.Name) is not { } own)
        {
            node.Volumes.Add(own = new NodeVolume { Name = use.Name });
        }

        if (own.Users.Count + own.LeftBy.Count == 0)
        {
            own.WrittenSince = task.Meta?.CreatedAt;
        }

        (own.IsBlank, own.IsReleased, own.IsIndependent, own.IsUnexpected, own.Index) =
            (false, false, false, false, transaction.View.Index);
        own.LeftBy.Remove(use.Slot);
        Add(transaction.View, own, own.Users, task);
        transaction.Update(node);
    }

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => view.Tasks.All.Where(IsDue).Select(task => task.Id);

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Tasks.Get(id) is not { } due || !IsDue(due))
        {
            return;
        }

        // Oldest first, so that the slot's latest node comes out on top.
        var key = SlotKey.Of(due);
        foreach (var started in Manager.Orchestrators.Slot.Of(key, view.TasksOfSlot(key).Where(IsDue)).Tasks)
        {
            batch.Add(transaction =>
            {
                if (transaction.View.Tasks.Get(started.Id) is { } task && IsDue(task))
                {
                    Record(transaction, task);
                }

                return true;
            });
        }
    }

    // A node that was cut off reports late that a task started. The slot has gone on elsewhere since.
    private static bool IsSuperseded(StoreView view, SwarmTask task) => task.DesiredState > TaskState.Running
        && view.TasksOfSlot(SlotKey.Of(task))
            .Any(other => other.AreVolumesRecorded && other.Lineage?.Generation > task.Lineage?.Generation);

    private static void Record(StoreTransaction transaction, ServiceSpec? spec, SwarmTask task, VolumeUse use)
    {
        var stored = transaction.View.Nodes.Get(task.NodeId);
        if (stored is null || use.IsScratch || stored.Volumes.Any(volume => volume.Name == use.Name && volume.IsRemote))
        {
            return;
        }

        // A node mounts no old copy. Either it has set that aside and not reported it yet, or the task is older than the stamp.
        var copy = VolumeCopy.On(stored, use.Name);
        if (copy is { IsUsable: false, Stamp: not null } && Stamps.AreKeptBy(stored))
        {
            if (copy.OpenOrder(transaction.View)?.Action != VolumeOrder.Types.Action.SetAside)
            {
                return;
            }

            copy.Order(transaction, null);
            copy.Change(transaction, volume => (volume.Stamp, volume.IsReleased, volume.IsBlank) = (null, false, true));
        }

        if (!use.IsWritable)
        {
            (copy is { Volume.IsTrusted: false } ? copy : null)?.Change(transaction, volume => volume.IsTrusted = true);
            return;
        }

        var homes = VolumeCopy.Homes(transaction.View, spec, use);
        foreach (var home in homes.Exists(home => home.NodeId == task.NodeId) ? [] : homes)
        {
            home.Change(transaction, left =>
            {
                // Replicas that share a copy keep it in use.
                left.Users.Remove(use.Slot);
                left.Keepers.Remove(use.Slot);
                if (!left.Users.Any(slot => VolumeUse.IsSlotOf(slot, Wording.ServiceOf(task))))
                {
                    Add(transaction.View, left, left.LeftBy, task);
                }
            });
        }

        AddUser(transaction, task, use);
    }

    private static void Add(StoreView view, NodeVolume volume, Google.Protobuf.Collections.RepeatedField<string> slots, SwarmTask task)
    {
        var (service, added) = (VolumeUse.OwnerOf(task), VolumeUse.SlotOf(task));
        slots.Remove(added);
        slots.Add(added);
        if (slots.Count > ManySlots && slots.FirstOrDefault(HasEnded) is { } ended)
        {
            slots.Remove(ended);
        }

        bool HasEnded(string slot) => slot != added && VolumeUse.IsSlotOf(slot, service) && !volume.Keepers.Contains(slot)
            && view.TasksOfSlot(new(task.ServiceId, VolumeUse.NumberOf(slot), "")).All(other => other.IsFinished());
    }
}
