using static SwarmNet.Protocol.VolumeStamp.Types;
using OrderAction = SwarmNet.Protocol.VolumeOrder.Types.Action;

namespace SwarmNet.Features.Volumes;

/// <summary>The writes that pass a volume's slots from one copy to another.</summary>
internal static class VolumeHandover
{
    /// <summary>Makes the target's copy the current one for the slots of the source's copy, which is released.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="name">The volume.</param>
    /// <param name="sourceId">The node of the earlier copy.</param>
    /// <param name="targetId">The node of the new copy.</param>
    /// <param name="isStamped">Whether the target has reported the new copy. If not, its record is about the replaced one.</param>
    public static void Complete(StoreTransaction transaction, string name, string sourceId, string targetId, bool isStamped)
    {
        var copies = VolumeCopy.Named(transaction.View, name);
        var (source, replaced) =
            (copies.Find(copy => copy.NodeId == sourceId)?.Volume, copies.Find(copy => copy.NodeId == targetId)?.Volume);

        // A slot that left the data behind gets it back, unless the data moves for other slots and to another node than its own.
        // Nor does a slot that has gone on with an anonymous volume of another name.
        bool Mounts(string slot) => !SlotVolumeRules.IsName(name) || copies.Exists(copy => copy.Volume.Users.Contains(slot));
        var left = (source?.LeftBy ?? [])
            .ToLookup(slot => Mounts(slot) && (source!.Users.Count == 0 || replaced?.Users.Contains(slot) == true));
        List<string> slots = [.. source?.Users ?? [], .. left[true]];
        foreach (var other in copies.Where(copy => copy.NodeId != targetId))
        {
            if (other.NodeId == sourceId)
            {
                other.Change(transaction, VolumeRelease.Release);
            }
            else if (other.Volume.Users.Intersect(slots).ToList() is { Count: > 0 } returning)
            {
                other.Change(transaction, volume =>
                {
                    returning.ForEach(slot => volume.Users.Remove(slot));
                    returning.ForEach(slot => volume.Keepers.Remove(slot));
                    volume.LeftBy.AddRange(returning);
                });
            }
        }

        var target = transaction.View.Nodes.Get(targetId)!.Clone();
        target.Volumes.Remove(replaced ?? new NodeVolume());
        target.Volumes.Add(new NodeVolume
        {
            Name = name,
            Users = { slots.Union(replaced?.Users ?? []) },
            LeftBy = { left[false] },
            Keepers = { (source?.Keepers ?? []).Union(replaced?.Keepers ?? []) },
            WrittenSince = source?.WrittenSince,
            Contents = isStamped ? replaced?.Contents ?? default : default,
            Index = transaction.View.Index,
            Stamp = isStamped ? replaced?.Stamp : null,
            IsTrusted = true,
            IsMoved = !isStamped && (sourceId != targetId || replaced?.Stamp is not null),
        });
        if (!isStamped)
        {
            target.VolumeOrders.Where(order => order.Volume == name).ToList().ForEach(order => target.VolumeOrders.Remove(order));
        }

        transaction.Update(target);
    }

    /// <summary>Releases a copy, and gives its slots to another unless that has been released too.</summary>
    public static void Succeed(StoreTransaction transaction, VolumeCopy copy, VolumeCopy heir)
    {
        copy.Change(transaction, VolumeRelease.Release);
        if (!heir.Volume.IsReleased)
        {
            heir.Change(transaction, volume => Inherit(volume, copy, transaction.View.Index));
        }
    }

    /// <summary>Moves the record of a copy to the node under whose ID its host has joined again.</summary>
    public static void Rejoin(StoreTransaction transaction, VolumeCopy copy, VolumeCopy twin)
    {
        copy.Change(transaction, volume =>
        {
            VolumeRelease.Release(volume);
            volume.IsMissing = true;
        });
        twin.Change(transaction, volume =>
        {
            Inherit(volume, copy, transaction.View.Index);
            (volume.IsReleased, volume.IsUnexpected) = (copy.Volume.IsReleased, copy.Volume.IsUnexpected);
            volume.ReplacedId = copy.Volume.ReplacedId;
        });
    }

    /// <summary>Makes an old or unused copy the current one. It takes over from another only if that is out of reach.</summary>
    public static void Revive(StoreTransaction transaction, VolumeCopy copy)
    {
        var view = transaction.View;
        var others = VolumeCopy.Named(view, copy.Name).FindAll(other => other.NodeId != copy.NodeId && !other.Volume.IsReleased);
        bool IsAtHand(VolumeCopy other) => other.IsUsable && view.Nodes.Get(other.NodeId)?.Status?.State is not (null or NodeState.Down);
        if (others.Find(other => other.IsRelatedTo(copy) && IsAtHand(other)) is { } newer)
        {
            throw Refuse.Precondition($"volume {copy.Name} on {copy.NodeName} is an old copy, and the current one is on {newer.NodeName}: "
                + $"to go back to the old data, stop its services and run {VolumeRemedies.Release(view, newer)} first");
        }

        var owned = others.Count(other => other.IsOwned);
        var lost = others.FindAll(other =>
            other.IsRelatedTo(copy) || (!IsAtHand(other) && (owned == 0 ? other.Stamp is not null : owned == 1 && other.IsOwned)));
        lost.ForEach(other => VolumeMoves.Abandon(transaction, other));
        lost.ForEach(other => other.Change(transaction, VolumeRelease.Release));
        copy.Change(transaction, volume =>
        {
            lost.ForEach(other => Inherit(volume, other, view.Index));
            (volume.IsReleased, volume.IsTrusted, volume.IsUnexpected) = (false, true, false);
            volume.Failback = null;
        });
        copy.Order(transaction, copy.IsUsable ? null : copy.NewOrder(OrderAction.Stamp, copy.Stamp!.Revived()));
        WithdrawActivations(transaction, copy);
    }

    /// <summary>The target of an interrupted move, failover or failback must not activate its copy when it returns.</summary>
    public static void WithdrawActivations(StoreTransaction transaction, VolumeCopy copy)
    {
        var view = transaction.View;
        foreach (var other in VolumeCopy.Where(view, volume => volume.Stamp is not null).Where(copy.IsRelatedTo))
        {
            var isActivation = other.OpenOrder(view) is { IsFailback: true } or { ExpectedState: State.Standby, Action: OrderAction.Stamp };
            if (isActivation || other.Volume.Stamp.State == State.Arriving)
            {
                other.Order(transaction, null);
            }
        }
    }

    /// <summary>
    /// Gives its name to a copy that a move has delivered and never activated, if that is all that is left of the volume. Only
    /// a person can ask for this, because the lost source may have been written to since.
    /// </summary>
    public static bool TryActivate(StoreTransaction transaction, Node node, string name)
    {
        var view = transaction.View;
        var arrived = VolumeCopy.In(node).Where(copy => copy.Volume.Stamp is { State: State.Arriving } stamp && stamp.Name == name)
            .MaxBy(copy => copy.Volume.Stamp.Generation);
        if (arrived is null || !VolumeMoves.CanCopy(node) || VolumeRestore.IsStale(node) || arrived.OpenOrder(view) is not null
            || VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(name))
            || VolumeCopy.Named(view, name).Exists(other =>
                !other.Volume.IsMissing && (other.NodeId == node.Id || (other.IsRelatedTo(arrived) && !other.Volume.IsReleased))))
        {
            return false;
        }

        arrived.Order(transaction, arrived.NewOrder(OrderAction.Stamp, arrived.Volume.Stamp.In(State.Current)));
        return true;
    }

    private static void Inherit(NodeVolume volume, VolumeCopy from, ulong index)
    {
        volume.Users.AddRange(from.Volume.Users.Except(volume.Users).ToList());
        volume.LeftBy.AddRange(from.Volume.LeftBy.Except(volume.Users).Except(volume.LeftBy).ToList());
        volume.Keepers.AddRange(from.Volume.Keepers.Intersect(volume.Users).Except(volume.Keepers).ToList());
        (volume.IsTrusted, volume.Index, volume.WrittenSince) = (true, index, from.Volume.WrittenSince);

        // A restored store knows what it has found only once that has a slot.
        volume.IsUnexpected &= !from.IsOwned || volume.Stamp?.State != State.Current;
    }
}
