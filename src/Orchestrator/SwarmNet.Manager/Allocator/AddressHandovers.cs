using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>
/// Gives a pending task the addresses of its predecessor once that has ended. Until then the task has addresses of its own, so it can start
/// at any time, and no two live tasks are ever stored with one address. A task that was prepared early gets them on its node.
/// </summary>
internal sealed class AddressHandovers(AllocationQueues queues, NetworkAllocator networks, TaskAddresses addresses)
{
    // The end of a holder is an event. Fences and nodes that return are polled.
    private static readonly TimeSpan s_poll = TimeSpan.FromSeconds(1);

    // A predecessor that has not been told to stop may run on for hours.
    private static readonly TimeSpan s_runningPoll = TimeSpan.FromSeconds(5);

    // Since when the holders that a task waits for have been ending.
    private readonly Dictionary<string, DateTimeOffset> _heldSince = [];

    public static bool IsAwaiting(SwarmTask? task) => AwaitsHolders(task) || AwaitsPredecessor(task);

    public void Forget(string id) => _heldSince.Remove(id);

    public void Plan(WriteBatch batch, StoreView view, SwarmTask task, DateTimeOffset now)
    {
        if (AwaitsHolders(task))
        {
            PlanForPending(batch, view, task, now);
        }
        else
        {
            PlanForPrepared(batch, view, task, now);
        }
    }

    private static bool AwaitsHolders(SwarmTask? task) =>
        task is { Status.State: TaskState.Pending, DesiredState: <= TaskState.Running, Identity.AwaitedTaskIds.Count: > 0 };

    /// <summary>Between these two states, a node with a Docker Engine may be putting the task's own addresses in use.</summary>
    private static bool AwaitsPredecessor(SwarmTask? task) =>
        task is { Status.State: TaskState.Pending or TaskState.Ready, DesiredState: TaskState.Ready, Identity.AwaitsAddresses: true };

    private void PlanForPending(WriteBatch batch, StoreView view, SwarmTask task, DateTimeOffset now)
    {
        var (handovers, awaited) = Collect(view, task, now);
        List<string> awaitedIds = HasWaitedEnough(view, task, awaited, now) ? [] : [.. awaited.Select(holder => holder.Id).Distinct()];
        awaitedIds.ForEach(id => WaitFor(id, task, now + s_poll));
        if (handovers.Count > 0 || !awaitedIds.SequenceEqual(task.Identity.AwaitedTaskIds))
        {
            Add(batch, task, handovers, identity =>
            {
                identity.AwaitedTaskIds.Clear();
                identity.AwaitedTaskIds.AddRange(awaitedIds);
            });
        }
    }

    private void PlanForPrepared(WriteBatch batch, StoreView view, SwarmTask task, DateTimeOffset now)
    {
        var predecessor = view.Tasks.Get(task.Lineage.MovedFrom);
        if (predecessor is not null && (predecessor.IsRunnable() || HolderFates.Of(view, predecessor, now) != HolderFate.Ended))
        {
            WaitFor(predecessor.Id, task, now + (predecessor.IsRunnable() ? s_runningPoll : s_poll));
            return;
        }

        var mayChange = task.Status.State == TaskState.Pending || view.Features.Any(feature => feature.ConnectsAtStart(view, task.NodeId));
        Add(batch, task, mayChange ? Collect(view, task, now).Handovers : [], identity => identity.AwaitsAddresses = false);
    }

    /// <summary>The addresses that the task can have now, and the tasks that may still use the others.</summary>
    private (List<Handover> Handovers, List<SwarmTask> Awaited) Collect(StoreView view, SwarmTask task, DateTimeOffset now)
    {
        List<Handover> handovers = [];
        List<SwarmTask> awaited = [];
        foreach (var wanted in addresses.WantedBy(view, task, task.Networks.Select(attachment => attachment.Network.Id)))
        {
            if (HolderFates.Of(view, wanted.Holder, now) != HolderFate.Ended)
            {
                awaited.Add(wanted.Holder!);
            }
            else if (addresses.HeldBy(wanted) is { } held)
            {
                handovers.Add(new(wanted.NetworkId, held, wanted.Holder!.Id));
            }
            else if (networks.Allocated[wanted.NetworkId].TryPick(wanted.Address) is { } free)
            {
                handovers.Add(new(wanted.NetworkId, free, HolderId: null));
            }
        }

        return (handovers, awaited);
    }

    private void WaitFor(string holderId, SwarmTask task, DateTimeOffset nextLook)
    {
        queues.WaitFor(holderId, queues.Tasks, task.Id);
        queues.LaterTasks.Mark(task.Id, nextLook);
    }

    private void Add(WriteBatch batch, SwarmTask task, List<Handover> handovers, Action<TaskIdentity> note) =>
        batch.Add(transaction => Write(transaction, task, handovers, note), () => Undo(task.Id, handovers));

    private static bool Write(StoreTransaction transaction, SwarmTask planned, List<Handover> handovers, Action<TaskIdentity> note)
    {
        var view = transaction.View;
        var current = view.Tasks.Get(planned.Id);
        var taken = handovers.FindAll(one => one.HolderId is not null);
        if (current?.Status.State != planned.Status.State || !IsAwaiting(current)
            || taken.Exists(one => one.In(view.Tasks.Get(one.HolderId!))?.Contains(one.Address) != true))
        {
            return false;
        }

        var task = current.Clone();
        foreach (var handover in handovers)
        {
            // IPv4 comes first.
            handover.In(task)![handover.Address.Contains(':', StringComparison.Ordinal) ? 1 : 0] = handover.Address;
        }

        note(task.Identity);
        transaction.Update(task);
        foreach (var ofHolder in taken.GroupBy(one => one.HolderId!))
        {
            var holder = view.Tasks.Get(ofHolder.Key)!.Clone();

            // Clients expect an address in each attachment to an overlay.
            var kept = holder.Networks.ExceptBy(ofHolder.Select(one => one.NetworkId), attachment => attachment.Network.Id).ToList();
            holder.Networks.Clear();
            holder.Networks.AddRange(kept);
            transaction.Update(holder);
        }

        return true;
    }

    private void Undo(string id, List<Handover> handovers)
    {
        foreach (var handover in handovers.Where(one => one.HolderId is null))
        {
            networks.Find(handover.NetworkId)?.Release(handover.Address);
        }

        queues.Tasks.Add(id);
    }

    /// <summary>A task waits for an address no longer than it would wait for its predecessor anyway.</summary>
    private bool HasWaitedEnough(StoreView view, SwarmTask task, List<SwarmTask> awaited, DateTimeOffset now)
    {
        var ending = awaited.FindAll(holder => HolderFates.Of(view, holder, now) == HolderFate.Ending);
        if (ending.Count == 0)
        {
            Forget(task.Id);
            return false;
        }

        _heldSince.TryAdd(task.Id, now);
        return task.DesiredState > TaskState.Ready
            && now - _heldSince[task.Id] >= ending.Max(holder => SlotRestarter.LongestStopTime(view, holder));
    }

    /// <summary>An address in CIDR form that comes from an ended task, or without one from the pool.</summary>
    private sealed record Handover(string NetworkId, string Address, string? HolderId)
    {
        public Google.Protobuf.Collections.RepeatedField<string>? In(SwarmTask? task) =>
            task?.Networks.FirstOrDefault(attachment => attachment.Network.Id == NetworkId)?.Addresses;
    }
}
