using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Migration;

/// <summary>Prepares Docker's store so that the new leader's first decisions already keep tasks with their data.</summary>
internal static class DockerVolumeUse
{
    public static void Protect(StoreSnapshot store)
    {
        // The leader places tasks at once, so its own migration would come too late.
        store.Clusters[0].HasSafeDefaults = true;
        foreach (var slot in store.Tasks.Where(VolumeUse.MayHaveAny).GroupBy(SlotKey.Of))
        {
            MarkLastRun(Slot.Of(slot.Key, slot));
        }

        KeepReadersApart(store);
    }

    /// <summary>
    /// Docker does not record whether a task that was shut down had started. If it is the slot's last task with a container, the data
    /// is on its node. A successor has a container before it starts, so one that is still wanted does not count.
    /// </summary>
    private static void MarkLastRun(Slot slot)
    {
        var last = slot.Tasks.FindLast(task => VolumeRecorder.IsDue(task) || HasEndedWithContainer(task));
        if (last is not null && !VolumeRecorder.IsDue(last))
        {
            last.Lineage = new() { RunningSince = last.Meta?.CreatedAt };
        }

        static bool HasEndedWithContainer(SwarmTask task) =>
            task.Status is { State: TaskState.Shutdown or TaskState.Orphaned, Container.ContainerId.Length: > 0 };
    }

    /// <summary>Only writers are recorded, so a reader with a copy of its own would be restarted beside the volume's writer.</summary>
    private static void KeepReadersApart(StoreSnapshot store)
    {
        var uses = (
            from task in store.Tasks
            where task.Status?.State == TaskState.Running && task.IsRunnable()
            join node in store.Nodes on task.NodeId equals node.Id
            from use in VolumeUse.Of(task)
            select (Node: node, Use: use)).ToList();
        var writers = uses.Where(one => one.Use.IsWritable).ToLookup(one => one.Use.Name, one => one.Node.Id);
        foreach (var copy in uses.GroupBy(one => (one.Node.Id, one.Use.Name)))
        {
            if (writers[copy.Key.Name].Any() && !writers[copy.Key.Name].Contains(copy.Key.Id))
            {
                var slots = copy.Select(one => one.Use.Slot).Distinct();
                copy.First().Node.Volumes.Add(new NodeVolume { Name = copy.Key.Name, Users = { slots } });
            }
        }
    }
}
