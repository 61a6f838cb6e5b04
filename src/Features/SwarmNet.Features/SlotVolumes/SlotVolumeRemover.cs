using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Has the nodes delete the anonymous volumes of removed services. It acts only on records, so a store that was restored without a
/// service deletes none of that service's data.
/// </summary>
internal sealed class SlotVolumeRemover : QueueReconciler
{
    private const string AllRecords = "";

    // Changes of many nodes share one look at the records.
    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(250);

    public override bool Wants(in StoreEvent change) => (change.Before, change.After) switch
    {
        (Service or Node, null) => true,
        (_, Secret secret) => secret.SlotVolumes is not null,
        (SwarmTask before, var after) => before.HasSlotVolumes() && !before.IsFinished() && (after as SwarmTask)?.IsFinished() != false,
        (Node before, Node after) => before.AreVolumesStale != after.AreVolumesStale || before.VolumeMoves.Count != after.VolumeMoves.Count
            || before.Volumes.Count != after.Volumes.Count || before.VolumeOrders.Count != after.VolumeOrders.Count,
        _ => false,
    };

    public override void Observe(in StoreEvent change, DateTimeOffset now) => Queue.Mark(AllRecords, now + s_delay);

    protected override IEnumerable<string> Start(StoreView view, DateTimeOffset now) => [AllRecords];

    protected override void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        foreach (var secret in SlotVolumeRecords.All(view).Where(one => NextStep(view, one.Id) is not null))
        {
            batch.Add(transaction =>
            {
                transaction.WithOneUpdatePerNode(() => NextStep(transaction.View, secret.Id)?.Invoke(transaction));
                return true;
            });
        }
    }

    /// <summary>Null while the service exists, and while something is awaited.</summary>
    private static Action<StoreTransaction>? NextStep(StoreView view, string id)
    {
        if (view.Secrets.Get(id) is not { SlotVolumes: { } record } secret)
        {
            return null;
        }

        // A global service has no task on a removed node again.
        if (record.NodeId.Length > 0 && view.Nodes.Get(record.NodeId) is null)
        {
            return transaction => transaction.Remove(secret);
        }

        if (view.Services.Get(record.ServiceId) is not null)
        {
            return null;
        }

        var names = record.Volumes.Concat(record.LeftBehind).Select(volume => volume.Name).ToHashSet();
        var isStopping = view.TasksOfSlot(SlotVolumeRecords.SlotOf(record)).Any(task => !task.IsFinished());
        if (isStopping || VolumeMoves.Active(view).Any(one => names.Overlaps(one.Move.Names)))
        {
            return null;
        }

        // A volume stays for a service that mounts it by its name.
        names.ExceptWith(view.Services.All.SelectMany(service => VolumeUse.NamesOf(service.Spec)));
        var copies = VolumeCopy.Where(view, volume => names.Contains(volume.Name) || names.Contains(volume.Stamp?.Name ?? "")).ToList();
        if (copies.Count == 0)
        {
            return transaction => transaction.Remove(secret);
        }

        copies.RemoveAll(copy => copy.OpenOrder(view)?.Action == VolumeOrder.Types.Action.Discard
            || (view.Nodes.Get(copy.NodeId) is { } node && VolumeRestore.IsStale(node)));
        return copies.Count == 0 ? null : transaction => copies.ForEach(copy => Discard(transaction, copy));
    }

    /// <summary>A copy that no order can reach, as in a Docker Engine or on a removed node, is only forgotten.</summary>
    private static void Discard(StoreTransaction transaction, VolumeCopy copy)
    {
        if (!copy.Volume.IsMissing && transaction.View.Nodes.Get(copy.NodeId) is { } node && Stamps.AreKeptBy(node))
        {
            copy.Order(transaction, copy.NewOrder(VolumeOrder.Types.Action.Discard));
            return;
        }

        copy.Change(transaction, volume =>
        {
            VolumeRelease.Release(volume);
            volume.IsMissing = true;
        });
    }
}
