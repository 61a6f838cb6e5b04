using System.Security.Cryptography;
using System.Text;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Orchestrators;
using TaskFactory = SwarmNet.Manager.Orchestrators.TaskFactory;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Gives a slot the anonymous volumes that its task reports as written, and notes what they hold. That happens in the transaction that
/// stores the status, so no successor can start between a task's end and the news of what it wrote while it stopped.
/// </summary>
internal static class FirstWrites
{
    public static void Take(StoreTransaction transaction, string taskId, TaskStatus status)
    {
        var view = transaction.View;
        if (view.Tasks.Get(taskId) is not { SlotVolumes: not null } task || view.Nodes.Get(task.NodeId) is null)
        {
            return;
        }

        var key = SlotKey.Of(task);
        var stored = SlotVolumeRecords.Find(view, key);
        var record = stored?.Clone() ?? new() { ServiceId = key.ServiceId, Slot = key.Slot, NodeId = key.NodeId };
        var reported = status.WrittenVolumes.Take(SlotVolumeRules.MaxPerTask).Where(SlotVolumeRules.IsValid)
            .DistinctBy(volume => volume.Name).DistinctBy(volume => volume.Path).ToList();
        var news = reported.FindAll(volume => IsNews(view, task, record, volume));
        var writer = task.Clone();
        transaction.WithOneUpdatePerNode(() => news.ForEach(volume => Add(transaction, record, writer, volume)));
        reported.ForEach(volume => TakeContents(transaction.View, record, writer, volume));
        if (status.State > TaskState.Running)
        {
            LeaveOvertaken(transaction, record, writer);
        }

        if (record.Volumes.Count + record.LeftBehind.Count == 0 || record.Equals(stored))
        {
            return;
        }

        record.ServiceName = Wording.ServiceOf(task);
        SlotVolumeRecords.Put(transaction, record);
        if (!writer.SlotVolumes.Equals(task.SlotVolumes))
        {
            transaction.Update(writer);
            ReplaceWaitingSuccessor(transaction, writer);
        }
    }

    /// <summary>With the order start-first, a task's first write can come after its successor has started on a new volume.</summary>
    private static void LeaveOvertaken(StoreTransaction transaction, SlotVolumeRecord record, SwarmTask writer)
    {
        var successor = transaction.View.TasksOfSlot(SlotKey.Of(writer)).FirstOrDefault(other => other.IsRunnable()
            && other.Lineage?.Generation > writer.Lineage?.Generation && other.Status.State >= TaskState.Starting);
        var overtaken = record.Volumes.Where(volume => volume.TaskCreatedAt == writer.Meta.CreatedAt
            && successor?.SlotVolumes?.Volumes.All(own => own.Name != volume.Name) == true
            && SlotVolumeRecords.IsMounted(successor.Spec.Container, volume) && MountRules.Classify(writer.Spec.Container, volume).IsData);
        foreach (var volume in overtaken.ToList())
        {
            SlotVolumeRecords.LeaveBehind(transaction, record, volume, VolumeUse.SlotOf(writer));
            writer.SlotVolumes = new() { Volumes = { writer.SlotVolumes.Volumes.Where(own => own.Name != volume.Name) } };
        }
    }

    /// <summary>Only the last task that has mounted a volume knows what it holds. Any other repeats an old report.</summary>
    private static void TakeContents(StoreView view, SlotVolumeRecord record, SwarmTask writer, SlotVolume reported)
    {
        var own = writer.SlotVolumes.Volumes.FirstOrDefault(volume => volume.Name == reported.Name);
        var recorded = record.Volumes.Concat(record.LeftBehind).FirstOrDefault(volume => volume.Name == reported.Name);
        var isOwn = own is not null || recorded?.TaskCreatedAt == writer.Meta.CreatedAt;
        var isPassedOn = view.TasksOfSlot(SlotKey.Of(writer)).Any(other => other.Lineage?.Generation > writer.Lineage?.Generation
            && other.Status.State >= TaskState.Starting && other.SlotVolumes?.Volumes.Any(volume => volume.Name == reported.Name) == true);
        if (!isOwn || isPassedOn || reported.Contents == VolumeContents.Unknown)
        {
            return;
        }

        foreach (var known in ((SlotVolume?[])[own, recorded]).OfType<SlotVolume>())
        {
            (known.Contents, known.CopiedImage, known.CopiedImageId) = (reported.Contents, reported.CopiedImage, reported.CopiedImageId);
        }
    }

    /// <summary>A node cannot claim a volume that another node has, or that another slot uses.</summary>
    private static bool IsNews(StoreView view, SwarmTask task, SlotVolumeRecord record, SlotVolume volume) =>
        !record.Volumes.Concat(record.LeftBehind).Concat(task.SlotVolumes.Volumes).Any(known => known.Name == volume.Name)
        && VolumeCopy.Named(view, volume.Name).TrueForAll(copy => copy.NodeId == task.NodeId && !copy.IsOwned);

    /// <summary>Of two volumes at one path, the slot goes on with that of the later task.</summary>
    private static void Add(StoreTransaction transaction, SlotVolumeRecord record, SwarmTask writer, SlotVolume reported)
    {
        var slot = VolumeUse.SlotOf(writer);
        var volume = new SlotVolume { Path = reported.Path, Name = reported.Name, IsOfImage = reported.IsOfImage };
        var recorded = new SlotVolume(volume) { TaskCreatedAt = writer.Meta.CreatedAt };
        AddCopy(transaction, writer, volume.Name);

        var rival = record.Volumes.FirstOrDefault(one => one.Path == volume.Path);
        if (rival is not null && rival.TaskCreatedAt > recorded.TaskCreatedAt)
        {
            SlotVolumeRecords.LeaveBehind(transaction, record, recorded, slot);
            return;
        }

        if (rival is not null)
        {
            SlotVolumeRecords.LeaveBehind(transaction, record, rival, slot);
        }

        record.Volumes.Add(recorded);
        writer.SlotVolumes.Volumes.Add(volume);
    }

    /// <summary>The node may fail before it lists the volume, and the next task must wait for it all the same.</summary>
    private static void AddCopy(StoreTransaction transaction, SwarmTask writer, string name)
    {
        var node = transaction.View.Nodes.Get(writer.NodeId)!;
        if (writer.Slot > 0)
        {
            VolumeRecorder.AddUser(transaction, writer, new(name, VolumeUse.SlotOf(writer), IsWritable: true, IsPerSlot: true));
        }
        else if (VolumeCopy.On(node, name) is null)
        {
            // A global task is no user, because it keeps nobody on its node.
            transaction.Update(new Node(node) { Volumes = { new NodeVolume { Name = name } } });
        }
    }

    /// <summary>
    /// The task that waits for the writer's end was made without these volumes, and may be prepared on another node. Its replacement
    /// takes over its place in an update and its delay.
    /// </summary>
    private static void ReplaceWaitingSuccessor(StoreTransaction transaction, SwarmTask writer)
    {
        var view = transaction.View;
        var slot = Slot.Of(SlotKey.Of(writer), view.TasksOfSlot(SlotKey.Of(writer)));
        if (slot.Live.ToList() is not [var waiting] || waiting.Id == writer.Id || waiting.IsFinished()
            || waiting.SlotVolumes is null || view.Services.Get(writer.ServiceId) is not { } service)
        {
            return;
        }

        // During a held or a later update, its specification is not the service's.
        var version = new Service(service)
        {
            SpecVersion = waiting.SpecVersion,
            Spec = { Task = waiting.Spec, Endpoint = waiting.Endpoint?.Spec },
        };
        var volumes = SlotVolumeRecords.ForNextTask(view, version, SlotKey.Of(writer));
        if (waiting.SlotVolumes.Equals(volumes))
        {
            return;
        }

        if (waiting.Status.State < TaskState.Assigned)
        {
            transaction.Update(new SwarmTask(waiting) { SlotVolumes = volumes });
            return;
        }

        if (waiting.DesiredState != TaskState.Ready)
        {
            // It may have started.
            return;
        }

        var task = TaskFactory.Create(view, version, slot, TaskState.Ready, transaction.Now.ToDateTimeOffset());

        // The ID follows from the store, so that a simulation can be repeated.
        task.Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{waiting.Id} {view.Index}")))[..25];
        task.Lineage = new TaskLineage(waiting.Lineage) { Generation = task.Lineage.Generation };
        transaction.Update(new SwarmTask(waiting) { DesiredState = TaskState.Remove });
        transaction.Create(task);
    }
}
