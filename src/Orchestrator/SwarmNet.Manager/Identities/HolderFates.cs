using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Identities;

/// <summary>What is known of a task that was told to stop, and whose address another task wants.</summary>
internal enum HolderFate
{
    /// <summary>It may run on for any time. The other task does not wait.</summary>
    Unknown,

    /// <summary>Its end will be known soon.</summary>
    Ending,

    Ended,
}

/// <summary>The one test of whether an address may pass on. Pure.</summary>
internal static class HolderFates
{
    /// <param name="view">The store.</param>
    /// <param name="holder">Null if it has been deleted, which only finished tasks are.</param>
    /// <param name="now">It only tells <see cref="HolderFate.Ending"/> from <see cref="HolderFate.Ended"/>.</param>
    public static HolderFate Of(StoreView view, SwarmTask? holder, DateTimeOffset now)
    {
        if (holder is null || holder.Identity is { HasBeenFenced: true } || (holder.IsFinished() && !IsOnlyDeclaredEnded(holder)))
        {
            return HolderFate.Ended;
        }

        // Removing a node is the operator's word that its host is off.
        if (view.Nodes.Get(holder.NodeId) is not { } node)
        {
            return HolderFate.Ended;
        }

        if (node.Status?.State == NodeState.Down)
        {
            return OfLost(view, node, holder, now);
        }

        // The leader ignores the reports of a task that it has declared ended, so only time tells that its node has stopped it.
        var toldAt = node.Outages is [.., { UpAt: { } upAt }] && upAt.ToDateTimeOffset() > holder.StateTime()
            ? upAt.ToDateTimeOffset()
            : holder.StateTime();
        return holder.IsFinished() && now >= toldAt + SlotRestarter.UnreportedStopTime(view, holder) ? HolderFate.Ended : HolderFate.Ending;
    }

    /// <summary>Whether the leader has given a task its final state, and not its node.</summary>
    public static bool IsOnlyDeclaredEnded(SwarmTask task) =>
        task.Status.State == TaskState.Orphaned || ConstraintEnforcer.HasRejected(task);

    private static HolderFate OfLost(StoreView view, Node node, SwarmTask holder, DateTimeOffset now)
    {
        if (view.Features.Max(feature => feature.HoldsSlotUntil(view, holder, now)) is { } fenceEnd)
        {
            return now >= fenceEnd ? HolderFate.Ended : HolderFate.Ending;
        }

        return OutageGrace.Keeps(node, holder) ? HolderFate.Ending : HolderFate.Unknown;
    }
}
