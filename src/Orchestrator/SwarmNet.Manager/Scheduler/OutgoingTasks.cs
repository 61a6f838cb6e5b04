using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Scheduler;

/// <summary>The tasks of a service that only wait for their successors, as under <c>start-first</c>. The spread leaves them out.</summary>
internal static class OutgoingTasks
{
    /// <summary>Their IDs by node. Null unless one of the tasks to place, which are of one service, has such a predecessor.</summary>
    public static ILookup<string, string>? Beside(StoreView view, List<SwarmTask> unplaced)
    {
        if (!unplaced.Exists(task => task.Slot != 0 && view.TasksOfSlot(new SlotKey(task.ServiceId, task.Slot, "")).Count(IsLive) > 1))
        {
            return null;
        }

        var slots = view.TasksOfService(unplaced[0].ServiceId).Where(IsLive).GroupBy(task => task.Slot).Where(slot => slot.Count() > 1);
        return slots.SelectMany(slot => slot.OrderBy(task => (task.CreatedAt(), task.NodeId.Length == 0)).SkipLast(1))
            .ToLookup(task => task.NodeId, task => task.Id);
    }

    private static bool IsLive(SwarmTask task) => task.IsRunnable() && !task.IsFinished();
}
