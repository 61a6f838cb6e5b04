namespace SwarmNet.Features.Volumes;

/// <summary>Removing a node does not give its data up. The cluster object keeps the copies and paths that tasks may need.</summary>
internal static class RemovedNodes
{
    // Beyond this size, the oldest records that no service needs are forgotten.
    private const int SpareBytes = 128 << 10;

    /// <exception cref="ControlException">The store has no room for the node's records.</exception>
    public static void Remember(StoreTransaction transaction, Node node)
    {
        var view = transaction.View;
        var entry = new RemovedNodeVolumes { NodeId = node.Id, NodeName = Wording.Name(node) };
        foreach (var volume in node.Volumes.Select(volume => WithoutScaledAway(view, node, volume)))
        {
            entry.Volumes.AddRange(VolumeCopy.IsRemembered(volume) || IsNeeded(view, volume) ? [volume] : []);
        }

        entry.HostPaths.AddRange(node.HostPaths.Where(path =>
            !path.IsExempt && path.Users.Any(slot => HasService(view, slot) && !IsScaledAway(view, node, slot))));
        if (entry.Volumes.Count + entry.HostPaths.Count == 0 || view.Cluster?.Clone() is not { } cluster)
        {
            return;
        }

        var entries = cluster.RemovedNodeVolumes;
        int Bytes() => entries.Sum(one => one.CalculateSize()) + entry.CalculateSize();
        while (Bytes() > SpareBytes && entries.FirstOrDefault(one => !IsNeeded(view, one)) is { } spare)
        {
            entries.Remove(spare);
        }

        if (entries.Count > 0 && Bytes() > RecordRoom.MaxRemovedBytes)
        {
            throw Refuse.Precondition($"the records of the volumes of removed nodes would exceed {RecordRoom.MaxRemovedBytes >> 10} KiB: "
                + "see `swarm volume ls --cluster`, and release the copies that are lost for good");
        }

        entries.Add(entry);
        transaction.Update(cluster);
    }

    /// <summary>The drain has named such a copy as staying behind, and the operator has removed its node all the same.</summary>
    private static NodeVolume WithoutScaledAway(StoreView view, Node node, NodeVolume volume)
    {
        if (volume.Users.Count == 0 || !volume.Users.All(slot => IsScaledAway(view, node, slot)))
        {
            return volume;
        }

        var released = volume.Clone();
        VolumeRelease.Release(released);
        return released;
    }

    /// <summary>Whether the node was drained, and the slot's service runs without that slot. One that is scaled to 0 needs all.</summary>
    private static bool IsScaledAway(StoreView view, Node node, string slot)
    {
        if (node.Spec?.Availability != NodeAvailability.Drain || VolumeUse.NumberOf(slot) == 0
            || view.Services.FindByName(VolumeUse.ServiceOf(slot)) is not { Spec.Replicated.Replicas: > 0 } service)
        {
            return false;
        }

        var wanted = view.TasksOfService(service.Id).Where(task => task.IsRunnable()).Select(task => task.Slot).ToHashSet();
        return (ulong)wanted.Count >= service.Spec.Replicated.Replicas && !wanted.Contains(VolumeUse.NumberOf(slot));
    }

    private static bool IsNeeded(StoreView view, RemovedNodeVolumes entry) => entry.Volumes.Any(volume => IsNeeded(view, volume))
        || entry.HostPaths.Any(path => path.Users.Any(slot => HasService(view, slot)));

    private static bool IsNeeded(StoreView view, NodeVolume volume) =>
        volume.Users.Concat(volume.LeftBy).Any(slot => HasService(view, slot));

    private static bool HasService(StoreView view, string slot) => view.Services.FindByName(VolumeUse.ServiceOf(slot)) is not null;
}
