namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>A script may fail over each of a project's volumes, although the first has taken the others along. Pure.</summary>
internal static class RepeatedFailover
{
    /// <summary>The copies between which a volume has failed over with a companion, while the lost node is still down; or null.</summary>
    public static (VolumeCopy Lost, VolumeCopy Current)? Find(StoreView view, string name)
    {
        var copies = VolumeCopy.Named(view, name);
        var pairs =
            from lost in copies
            where lost.Stamp is not null && !VolumeMoves.IsReady(view, lost.NodeId)
            from current in copies
            where current is { IsUsable: true, Stamp.Ancestors: [.., var parent] } && parent == lost.Stamp!.Id
            where VolumeMoves.IsReady(view, current.NodeId)
            where Companions.Of(view, VolumeGroup.Of(view, [current]), current.NodeId)
                .Exists(one => one.Home.Stamp?.Id == current.Stamp!.Id)
            select (lost, current);
        return pairs.ToList() is [var pair] ? pair : null;
    }
}
