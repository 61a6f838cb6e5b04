using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using OrderAction = SwarmNet.Protocol.VolumeOrder.Types.Action;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>
/// Has the nodes set aside the anonymous volumes that no task will mount again: those of removed services, and those that are on record
/// although they hold no data. It acts only on records, so a store that was restored without a service leaves that service's data alone.
/// </summary>
internal sealed class SlotVolumeRetirer : QueueReconciler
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
            || before.Volumes.Count != after.Volumes.Count || before.VolumeOrders.Count != after.VolumeOrders.Count
            || FeatureLevel.Of(before) != FeatureLevel.Of(after) || HasRenamed(before, after),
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

    private static bool HasRenamed(Node before, Node after) => after.VolumeOrders.Count > 0
        && before.VolumeOrders.Any(order => order.Action == OrderAction.Retire && !after.VolumeOrders.Contains(order));

    /// <summary>Null if all of the record's volumes are needed, and while something is awaited.</summary>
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

        var spec = view.Services.Get(record.ServiceId)?.Spec;
        var retired = record.Volumes.Concat(record.LeftBehind)
            .Where(volume => (spec is null || !MountRules.Classify(spec.Task.Container, volume).IsData) && !IsBusy(view, record, volume))
            .ToList();
        if (retired.Count == 0)
        {
            return null;
        }

        // A volume stays for a service that mounts it by its name.
        var named = view.Services.All.SelectMany(service => VolumeUse.NamesOf(service.Spec)).ToHashSet();
        var done = retired.FindAll(volume => named.Contains(volume.Name) || VolumeCopy.Named(view, volume.Name).Count == 0);
        if (done.Count > 0)
        {
            return transaction => Forget(transaction, secret, done);
        }

        var due = retired.SelectMany(volume => VolumeCopy.Named(view, volume.Name), (volume, copy) => (volume, copy))
            .Where(one => TakesOrder(view, one.copy)).ToList();
        return due.Count == 0 ? null : transaction => due.ForEach(one => Retire(transaction, one.copy, NameFor(record, one.volume)));
    }

    /// <summary>A task of a removed service may still write to any volume, and one of a living service to those that it lists.</summary>
    private static bool IsBusy(StoreView view, SlotVolumeRecord record, SlotVolume volume) =>
        view.TasksOfSlot(SlotVolumeRecords.SlotOf(record)).Any(task => !task.IsFinished()
            && (view.Services.Get(record.ServiceId) is null || task.SlotVolumes?.Volumes.Any(own => own.Name == volume.Name) == true))
        || VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(volume.Name));

    /// <summary>A node of the previous release does not know the order, so its volume waits for the upgrade.</summary>
    private static bool TakesOrder(StoreView view, VolumeCopy copy) => view.Nodes.Get(copy.NodeId) is not { } node
        || (!VolumeRestore.IsStale(node) && !FeatureLevel.IsPrevious(node)
            && copy.OpenOrder(view)?.Action is not (OrderAction.Retire or OrderAction.Remove));

    private static string NameFor(SlotVolumeRecord record, SlotVolume volume)
    {
        var name = ProjectVolumeNames.Spell($"{record.ServiceName}.{record.Slot}", volume.Path);
        return record.ServiceName.Length > 0 && name.Length <= ProjectVolumeNames.MaxLength && VolumeUse.IsName(name) ? name : volume.Name;
    }

    private static void Forget(StoreTransaction transaction, Secret secret, List<SlotVolume> volumes)
    {
        var record = secret.SlotVolumes.Clone();
        foreach (var volume in volumes)
        {
            record.Volumes.Remove(volume);
            record.LeftBehind.Remove(volume);
        }

        if (record.Volumes.Count + record.LeftBehind.Count == 0)
        {
            transaction.Remove(secret);
            return;
        }

        SlotVolumeRecords.Put(transaction, record);
    }

    /// <summary>A copy that no order can reach, as in a Docker Engine or on a removed node, is only forgotten.</summary>
    private static void Retire(StoreTransaction transaction, VolumeCopy copy, string name)
    {
        var view = transaction.View;
        if (copy.Volume.IsMissing || !Stamps.AreKeptBy(view.Nodes.Get(copy.NodeId)))
        {
            copy.Change(transaction, volume =>
            {
                VolumeRelease.Release(volume);
                volume.IsMissing = true;
            });
            return;
        }

        var order = copy.NewOrder(HasSuccessor(view, copy) ? OrderAction.Remove : OrderAction.Retire);
        order.RetiredName = name;
        copy.Order(transaction, order);
    }

    /// <summary>Whether it is the unchanged source of a move, whose data is on a ready node.</summary>
    private static bool HasSuccessor(StoreView view, VolumeCopy copy) =>
        copy.Stamp is { State: VolumeStamp.Types.State.Superseded, IsChanged: false } stamp
        && VolumeCopy.Where(view, volume => volume.Stamp is { State: VolumeStamp.Types.State.Current } own && own.DescendsFrom(stamp))
            .Any(heir => !heir.Volume.IsMissing && VolumeMoves.IsReady(view, heir.NodeId));
}
