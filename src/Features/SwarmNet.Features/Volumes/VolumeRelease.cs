namespace SwarmNet.Features.Volumes;

/// <summary>Gives up a node's copy of a volume: no task waits for it or prefers it any more. Its files stay on the node.</summary>
internal static class VolumeRelease
{
    public static Task ReleaseAsync(ControlApi control, string name, string node, CancellationToken cancellationToken) =>
        control.WriteAsync(
        transaction =>
        {
            Release(transaction, name, node);
            return transaction.View.Cluster!;
        },
        cancellationToken);

    /// <summary>The name is that of a volume, or an absolute path that tasks have bound.</summary>
    public static void Release(StoreTransaction transaction, string name, string node)
    {
        if (name.StartsWith('/'))
        {
            HostPaths.HostPathRecords.Release(transaction, name, node);
            return;
        }

        var view = transaction.View;
        var matches = VolumeCopy.Named(view, name)
            .FindAll(copy => copy.NodeId == node || (copy.NodeName == node && !copy.Volume.IsReleased));
        if (matches is not [var copy])
        {
            throw matches.Count > 1
                ? Refuse.Invalid(
                    $"several nodes are named {node}: use one of the IDs {string.Join(", ", matches.Select(one => one.NodeId))}")
                : Refuse.NotFound($"node {node} has no volume {name} to release: see `swarm volume ls --cluster`");
        }

        RequireIdle(view, copy);
        VolumeMoves.Abandon(transaction, copy);
        if (copy.Rivals(view, isAlone: false).FindAll(other => other.IsUsable) is [var chosen])
        {
            VolumeHandover.Succeed(transaction, copy, chosen);
            return;
        }

        var isIndependent = copy is { Stamp: null, Volume: { IsMoved: false, IsReleased: false } }
            && !KeptVolumes.Protects(view, copy.Volume);
        copy.Change(transaction, volume =>
        {
            Release(volume);
            volume.IsIndependent |= isIndependent;
        });
    }

    /// <summary>Refuses to remove a copy through a manager while it is the current one of a slot or of a volume with a stamp.</summary>
    public static void CheckRemoval(StoreView view, Node node, string name)
    {
        if (VolumeRestore.IsStale(node))
        {
            throw Refuse.Precondition($"{Wording.Name(node)} has not reported its volumes since the restore: wait until it has");
        }

        // The node may have given an arriving copy its name, and not have reported that yet.
        if (node.VolumeOrders.Any(order => order.Stamp is { State: VolumeStamp.Types.State.Current } stamp
                && (stamp.Name == name || order.Volume == name) && order.ExpectedId.Length > 0)
            || VolumeMoves.Active(view).SelectMany(one => one.Move.Names)
                .Any(moved => name == moved || name.StartsWith($"{moved}.arriving-", StringComparison.Ordinal)))
        {
            throw Refuse.Precondition($"volume {name} belongs to a move: wait until that has ended");
        }

        // A host that has joined again may have the copy that is on record for its former node.
        var copies = VolumeCopy.Named(view, name).FindAll(copy => copy.NodeName == Wording.Name(node));
        if (node.Description?.MovesVolumes == true && !copies.Exists(copy => copy.NodeId == node.Id))
        {
            throw Refuse.NotFound(
                $"node {Wording.Name(node)} has reported no volume {Wording.Plain(name)}: see `swarm volume ls --cluster`");
        }

        copies.ForEach(copy => RequireOld(view, copy));
    }

    public static void Release(NodeVolume volume)
    {
        (volume.IsReleased, volume.ReplacedId) = (true, "");
        volume.WasReleasedUnchanged = false;
        volume.Attempt = null;
        volume.Failback = null;
        volume.Users.Clear();
        volume.Keepers.Clear();
        volume.LeftBy.Clear();
    }

    private static void RequireOld(StoreView view, VolumeCopy copy)
    {
        RequireIdle(view, copy);
        if (!copy.Volume.IsReleased && (copy.Volume.Users.Count > 0 || copy.Stamp is not null) && copy.Volume.LeftBy.Count == 0)
        {
            throw Refuse.Precondition(
                $"volume {copy.Name} on {copy.NodeName} may be the current copy: to delete its data, run "
                    + $"{VolumeRemedies.Release(view, copy)} first");
        }
    }

    private static void RequireIdle(StoreView view, VolumeCopy copy)
    {
        if (VolumeMoves.LiveUser(view, copy.NodeId, copy.Name) is { } user)
        {
            throw Refuse.Precondition(
                $"{Wording.Name(view, user)} uses volume {copy.Name} on {copy.NodeName}: stop the service");
        }

        if (VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(copy.Name)))
        {
            throw Refuse.Precondition($"volume {copy.Name} is being moved: wait until that has ended");
        }
    }
}
