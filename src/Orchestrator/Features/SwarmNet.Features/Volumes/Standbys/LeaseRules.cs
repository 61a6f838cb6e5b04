using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>
/// The leader's half of the fence of <c>swarmnet.volume-failover</c>. A copy counts as fenced only while its node has confirmed exactly
/// the lease that it is granted, so a lost request or answer can delay a failover but never allow one. Pure.
/// </summary>
internal static class LeaseRules
{
    /// <summary>The lease that a copy should have. One that was given up keeps its lease until its stamp forbids mounting it.</summary>
    public static uint Wanted(StoreView view, VolumeCopy copy) => copy.Stamp is not { State: State.Current or State.Sealed }
        || FeatureLevel.Of(view.Nodes.Get(copy.NodeId)!) < FeatureLevel.StandbyCopies ? 0
        : IsGivenUp(copy) ? copy.Volume.LeaseSeconds
        : (uint)Math.Ceiling(StandbyPolicy.Of(view, copy)?.Failover?.TotalSeconds ?? 0);

    /// <summary>The answer to a node. <c>Changed</c> must be stored before that is sent, and is null if the store has it so.</summary>
    public static (VolumeLeases Granted, Node? Changed) Renew(StoreView view, string nodeId, VolumeLeases enforced)
    {
        if (view.Nodes.Get(nodeId) is not { Status.State: not NodeState.Down } stored)
        {
            throw RpcError.Precondition("a node that is down gets no lease before it has a session again");
        }

        var granted = new VolumeLeases { AwaitsCopy = StandbyPlan.IsAwaitedBy(view, stored) };
        Node? changed = null;
        foreach (var (index, copy) in VolumeCopy.In(stored).Index().Where(one => one.Item.Volume.LeaseSeconds > 0))
        {
            var seconds = granted.Seconds[copy.Name] = IsGivenUp(copy) ? 0 : copy.Volume.LeaseSeconds;
            var isFenced = seconds > 0 && enforced.Seconds.GetValueOrDefault(copy.Name) == seconds;
            if (isFenced != copy.Volume.IsFenced)
            {
                (changed ??= stored.Clone()).Volumes[index].IsFenced = isFenced;
            }
        }

        return (granted, changed);
    }

    private static bool IsGivenUp(VolumeCopy copy) => copy.IsReplaced || copy.Volume.IsReleased;
}
