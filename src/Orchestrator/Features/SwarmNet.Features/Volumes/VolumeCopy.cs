namespace SwarmNet.Features.Volumes;

/// <summary>A stored volume with the node that has it. That node may have been removed from the swarm.</summary>
internal sealed record VolumeCopy(string NodeId, string NodeName, NodeVolume Volume)
{
    /// <summary>What the store knows of the copy, in the words of <c>volume ls --cluster</c>.</summary>
    public string Status => Volume switch
    {
        { IsReleased: true } => "released",
        { LeftBy.Count: > 0 } => "left behind",
        { Users.Count: > 0 } => "current",
        _ => "",
    };

    public string ReleaseCommand => $"`swarm volume release {Volume.Name} {NodeName}`";

    public static IEnumerable<VolumeCopy> Where(StoreView view, Func<NodeVolume, bool> matches) =>
        view.Nodes.All.Where(node => node.Volumes.Count > 0)
            .SelectMany(node => node.Volumes.Where(matches), (node, volume) => new VolumeCopy(node.Id, Wording.Name(node), volume))
            .Concat(In(view.Cluster).Where(copy => matches(copy.Volume)));

    /// <summary>The copies that a node or the cluster object holds.</summary>
    public static IEnumerable<VolumeCopy> In(Google.Protobuf.IMessage? stored) => stored switch
    {
        Node node => node.Volumes.Select(volume => new VolumeCopy(node.Id, Wording.Name(node), volume)),
        Cluster cluster => cluster.RemovedNodeVolumes
            .SelectMany(node => node.Volumes, (node, volume) => new VolumeCopy(node.NodeId, node.NodeName, volume)),
        _ => [],
    };

    /// <summary>
    /// The copies with a slot's data: the one that it last used, or else the best one of that name. Replicas that mount the same name
    /// have a copy on each node, so a new one among them has no data anywhere.
    /// </summary>
    public static List<VolumeCopy> Homes(StoreView view, ServiceSpec? spec, VolumeUse use)
    {
        var isAlone = use.IsPerSlot || spec is { Replicated.Replicas: <= 1 } or { ReplicatedJob.MaxConcurrent: <= 1 };
        var ranks = Where(view, volume => volume.Name == use.Name && volume is { IsReleased: false, IsBlank: false, IsRemote: false })
            .GroupBy(copy => copy.Volume.Users.Contains(use.Slot) ? 0 : copy.Volume.Users.Count > 0 ? 1 : copy.Volume.LeftBy.Count == 0 ? 2
                : 3);
        return [.. ranks.Where(rank => rank.Key == 0 || isAlone).MinBy(rank => rank.Key) ?? Enumerable.Empty<VolumeCopy>()];
    }

    /// <summary>Stores a change of this copy.</summary>
    public void Change(StoreTransaction transaction, Action<NodeVolume> change)
    {
        if (transaction.View.Nodes.Get(NodeId)?.Clone() is { } node)
        {
            change(node.Volumes.First(volume => volume.Name == Volume.Name));
            transaction.Update(node);
            return;
        }

        var cluster = transaction.View.Cluster!.Clone();
        var removed = cluster.RemovedNodeVolumes.First(entry => entry.NodeId == NodeId);
        var changed = removed.Volumes.First(volume => volume.Name == Volume.Name);
        change(changed);
        if (changed.Users.Count + changed.LeftBy.Count == 0 && removed.Volumes.Remove(changed) && removed.Volumes.Count == 0)
        {
            cluster.RemovedNodeVolumes.Remove(removed);
        }

        transaction.Update(cluster);
    }
}
