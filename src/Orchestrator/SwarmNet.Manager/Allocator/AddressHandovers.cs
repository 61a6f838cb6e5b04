using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>
/// Gives a pending task the addresses of its predecessor once that has ended. Until then the task has addresses of its own, so it can start
/// at any time, and no two live tasks are ever stored with one address.
/// </summary>
internal sealed class AddressHandovers(AllocationQueues queues, NetworkAllocator networks, TaskAddresses addresses)
{
    // The end of a holder is an event. Fences and nodes that return are polled.
    private static readonly TimeSpan s_poll = TimeSpan.FromSeconds(1);

    // Since when the holders that a task waits for have been ending.
    private readonly Dictionary<string, DateTimeOffset> _heldSince = [];

    public static bool IsAwaiting(SwarmTask? task) =>
        task is { Status.State: TaskState.Pending, DesiredState: <= TaskState.Running, Identity.AwaitedTaskIds.Count: > 0 };

    public void Forget(string id) => _heldSince.Remove(id);

    public void Plan(WriteBatch batch, StoreView view, SwarmTask task, DateTimeOffset now)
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

        List<string> awaitedIds = HasWaitedEnough(view, task, awaited, now) ? [] : [.. awaited.Select(holder => holder.Id).Distinct()];
        foreach (var id in awaitedIds)
        {
            queues.WaitFor(id, queues.Tasks, task.Id);
            queues.LaterTasks.Mark(task.Id, now + s_poll);
        }

        if (handovers.Count > 0 || !awaitedIds.SequenceEqual(task.Identity.AwaitedTaskIds))
        {
            batch.Add(transaction => Write(transaction, task.Id, handovers, awaitedIds), () => Undo(task.Id, handovers));
        }
    }

    private static bool Write(StoreTransaction transaction, string id, List<Handover> handovers, List<string> awaitedIds)
    {
        var view = transaction.View;
        var taken = handovers.FindAll(one => one.HolderId is not null);
        if (!IsAwaiting(view.Tasks.Get(id)) || taken.Exists(one => one.In(view.Tasks.Get(one.HolderId!))?.Contains(one.Address) != true))
        {
            return false;
        }

        var task = view.Tasks.Get(id)!.Clone();
        foreach (var handover in handovers)
        {
            // IPv4 comes first.
            handover.In(task)![handover.Address.Contains(':', StringComparison.Ordinal) ? 1 : 0] = handover.Address;
        }

        task.Identity.AwaitedTaskIds.Clear();
        task.Identity.AwaitedTaskIds.AddRange(awaitedIds);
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
