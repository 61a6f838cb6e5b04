using SwarmNet.Features.Volumes.Standbys;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Room;

/// <summary>Decides which copies a node may delete for room. Only the leader knows whether their data lives on. Pure.</summary>
internal static class DispensableCopies
{
    /// <summary>In the order in which they go.</summary>
    public static List<VolumeCopy> On(StoreView view, string nodeId) =>
    [
        .. from copy in VolumeCopy.In(view.Nodes.Get(nodeId))
           where copy is { IsOwned: false, Volume.Stamp.State: State.Superseded or State.Standby } && copy.OpenOrder(view) is null
           where CurrentOf(view, copy) is { } current && (IsSourceOf(copy, current) || IsOvertakenBy(view, copy, current))
           orderby copy.Volume.Stamp.State == State.Standby, copy.Volume.Stamp.Generation
           select copy,
    ];

    /// <summary>Null unless exactly one copy of the volume is in use, and its node is ready.</summary>
    private static VolumeCopy? CurrentOf(StoreView view, VolumeCopy copy)
    {
        var heads = VolumeCopy.Named(view, copy.Volume.Stamp.Name).FindAll(other => other.IsRelatedTo(copy) && !other.Volume.IsReleased);
        if (heads is not [{ IsUsable: true, Stamp: not null, Volume.IsUnexpected: false } current])
        {
            return null;
        }

        return VolumeMoves.IsReady(view, current.NodeId) && !view.Nodes.All.Any(VolumeRestore.IsStale) ? current : null;
    }

    private static bool IsSourceOf(VolumeCopy copy, VolumeCopy current) =>
        copy.Volume.Stamp is { State: State.Superseded, IsChanged: false } stamp && current.Stamp!.ContinuesFrom(stamp.SuccessorId);

    /// <summary>A move has brought a later, verified copy to the standby's own disk, so no failover can use the standby.</summary>
    private static bool IsOvertakenBy(StoreView view, VolumeCopy copy, VolumeCopy current) =>
        copy.Volume.Stamp.State == State.Standby && copy.NodeId == current.NodeId
        && new StandbySet(view.Nodes.Get(copy.NodeId)!, [copy]).For(current) is not null;
}
