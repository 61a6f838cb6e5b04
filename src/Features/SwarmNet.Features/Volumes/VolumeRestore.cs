namespace SwarmNet.Features.Volumes;

/// <summary>What a restored store must not act on. Volumes may have moved since the backup, and only the nodes know.</summary>
internal static class VolumeRestore
{
    public static void Doubt(Node node)
    {
        node.AreVolumesStale = node.Description?.MovesVolumes == true;
        node.VolumeMoves.Clear();
        node.VolumeOrders.Clear();
        node.Volumes.ToList().ForEach(volume => (volume.IsFenced, volume.Attempt, volume.Failback) = (false, null, null));
    }

    /// <summary>Shuts down a task that was given a node for its volumes but had not started. Its replacement is placed anew.</summary>
    public static bool TryCancel(SwarmTask task)
    {
        if (task.NodeId.Length == 0 || !task.IsRunnable() || task.Status?.State >= TaskState.Running || VolumeUse.Of(task).Count == 0)
        {
            return false;
        }

        task.DesiredState = TaskState.Shutdown;
        return true;
    }

    /// <summary>Whether only the store knows of a copy: its node lacks it, has not reported since a restore, or was removed.</summary>
    public static bool IsUnconfirmed(StoreView view, VolumeCopy copy) =>
        copy.Volume.IsMissing || view.Nodes.Get(copy.NodeId) is not { } node || IsStale(node);

    /// <summary>Whether the store's list of the node's volumes is that of a backup.</summary>
    public static bool IsStale(Node node) => node is { AreVolumesStale: true, Description.MovesVolumes: true };
}
