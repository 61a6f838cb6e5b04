using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Orchestrators;

/// <summary>Replicated services: as many slots with a task as the service wants (SwarmKit <c>orchestrator/replicated</c>).</summary>
internal static class ReplicatedPlanner
{
    public static void Plan(StoreView view, Service service, ServicePlan plan, DateTimeOffset now) => TryPlan(
        view,
        service,
        view.TasksOfService(service.Id).GroupBy(task => task.Slot).Select(group => new Slot(group.Key, string.Empty, group))
            .OrderBy(slot => slot.Number),
        isWhole: true,
        plan,
        now);

    /// <summary>Looks at some slots; the others are settled. False when the plan is void, and all have to be looked at.</summary>
    public static bool TryPlan(StoreView view, Service service, List<SlotKey> keys, ServicePlan plan, DateTimeOffset now) => TryPlan(
        view,
        service,
        keys.Select(key => Slot.Of(key, view.TasksOfSlot(key))).Where(slot => slot.Tasks.Count > 0),
        isWhole: false,
        plan,
        now);

    private static bool TryPlan(
        StoreView view, Service service, IEnumerable<Slot> slots, bool isWhole, ServicePlan plan, DateTimeOffset now)
    {
        List<Slot> occupied = [];
        List<Slot> dead = [];
        var mover = new SlotMover(view, service, plan, now);
        foreach (var slot in slots)
        {
            slot.Leaving = mover.Leaving(slot);
            var isLive = slot.Leaving is not null || SlotRestarter.Restart(view, service, slot, plan, now);
            (isLive || IsHeld(service, slot) ? occupied : dead).Add(slot);
        }

        var wanted = (long)service.Spec.Replicated.Replicas;
        if (!isWhole)
        {
            if (occupied.Count + plan.Settled!.Count != wanted)
            {
                return false;
            }
        }
        else if (occupied.Count > wanted)
        {
            // As under Compose, a project keeps its first replicas. Their numbers name their volumes.
            var removed = ServiceStates.ProjectOf(service.Spec.Annotations) is not null
                ? Remove([.. occupied.OrderBy(slot => slot.Number).Skip((int)wanted)], plan)
                : ScaleDown(view, service, occupied, plan);
            occupied.RemoveAll(removed.Contains);
        }
        else
        {
            var filled = Fill(view, service, occupied, dead, plan, now);
            dead.RemoveAll(slot => filled.Contains(slot.Number));
        }

        foreach (var task in dead.SelectMany(slot => slot.Tasks))
        {
            plan.SetDesired(task, TaskState.Remove);
        }

        foreach (var slot in occupied)
        {
            SlotRestarter.Promote(view, slot, plan, now);
            mover.Move(slot);
        }

        var isValid = Updater.Plan(view, service, occupied, plan, now);
        occupied.ForEach(slot => plan.Settled?.Note(view, slot, plan.Revisions, now));
        return isValid;
    }

    /// <summary>A slot whose task ended for good still counts: nothing takes its place but a new revision of the service.</summary>
    private static bool IsHeld(Service service, Slot slot) =>
        service.UpdateStatus?.State != UpdateStatus.Types.UpdateState.UpdateRollbackStarted
        && slot.Newest.DesiredState < TaskState.Remove
        && !RestartRules.ShouldRestart(slot.Newest);

    /// <summary>Adds a task in each of the lowest free slots; their numbers.</summary>
    private static HashSet<ulong> Fill(
        StoreView view, Service service, List<Slot> occupied, List<Slot> dead, ServicePlan plan, DateTimeOffset now)
    {
        HashSet<ulong> filled = [];
        var used = occupied.Select(slot => slot.Number).ToHashSet();
        var former = dead.ToDictionary(slot => slot.Number);
        var number = 0UL;
        var wanted = (long)service.Spec.Replicated.Replicas;
        wanted = wanted > occupied.Count ? Math.Min(wanted, SwarmLimits.TaskCeiling(view, service.Spec)) : wanted;
        for (var missing = wanted - occupied.Count; missing > 0; missing--)
        {
            do
            {
                number++;
            }
            while (used.Contains(number));

            var slot = former.GetValueOrDefault(number) ?? new Slot(number, string.Empty, []);
            plan.Create(TaskFactory.Create(view, service, slot, SlotRestarter.FirstState(view, service, slot, plan, now), now));
            filled.Add(number);
        }

        return filled;
    }

    /// <summary>
    /// Takes slots away from the nodes with most of them first, or with fewest where they are packed; slots that do not run, or have high numbers, go before others. The slots removed.
    /// </summary>
    private static HashSet<Slot> ScaleDown(StoreView view, Service service, List<Slot> slots, ServicePlan plan)
    {
        var (wanted, isPacked) = ((int)service.Spec.Replicated.Replicas, StrategyLabel.Of(view, service.Id) == Strategy.Binpack);
        var priorities = view.Features.SelectMany(feature => feature.KeepsSlots(view, service)).Distinct().Index()
            .ToDictionary(entry => entry.Item, entry => entry.Index);
        Dictionary<string, int> countByNode = new(StringComparer.Ordinal);
        var kept = slots
            .OrderBy(PriorityOf)
            .ThenByDescending(slot => slot.Live.Any(task => task.Status.State == TaskState.Running))
            .ThenBy(slot => slot.Number)
            .Select(slot => (Slot: slot, Index: IndexOnNode(slot, countByNode)))
            .ToList()
            .OrderBy(entry => PriorityOf(entry.Slot))
            .ThenBy(entry => entry.Index < 0)
            .ThenBy(entry => isPacked && entry.Index > 0 ? PackedRank(entry.Slot) : (false, entry.Index, ""))
            .Take(wanted)
            .Select(entry => entry.Slot)
            .ToHashSet();
        return Remove([.. slots.Where(slot => !kept.Contains(slot))], plan);

        int PriorityOf(Slot slot) => priorities.GetValueOrDefault(slot.Number, int.MaxValue);

        (bool, int, string) PackedRank(Slot slot)
        {
            var nodeId = (slot.Leaving ?? slot.Live.First()).NodeId;
            return (slot.Live.All(task => task.Status.State != TaskState.Running), -countByNode[nodeId], nodeId);
        }
    }

    private static HashSet<Slot> Remove(HashSet<Slot> slots, ServicePlan plan)
    {
        foreach (var task in slots.SelectMany(slot => slot.Tasks))
        {
            plan.SetDesired(task, TaskState.Remove);
        }

        return slots;
    }

    private static int IndexOnNode(Slot slot, Dictionary<string, int> countByNode)
    {
        // One that moves still runs where it was.
        var nodes = slot.Leaving is { } leaving ? [leaving.NodeId] : slot.Live.Select(task => task.NodeId).Distinct().ToList();
        if (nodes.Count != 1 || nodes[0].Length == 0)
        {
            return -1;
        }

        return countByNode[nodes[0]] = countByNode.GetValueOrDefault(nodes[0]) + 1;
    }
}
