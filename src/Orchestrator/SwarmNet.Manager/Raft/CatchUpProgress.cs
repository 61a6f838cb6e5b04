using SwarmNet.Manager.Store;
using SwarmNet.Raft;

namespace SwarmNet.Manager.Raft;

/// <summary>Says for people how far the managers have come that are still fetching the swarm's state.</summary>
internal static class CatchUpProgress
{
    /// <summary>The texts by node ID. <paramref name="progress"/> is empty on a manager that does not lead.</summary>
    public static Dictionary<string, string> Of(StoreView view, RaftStatus status, IReadOnlyList<RaftPeerProgress> progress)
    {
        Dictionary<string, string> texts = [];
        foreach (var manager in RaftPeers.Members(view))
        {
            var peer = progress.FirstOrDefault(one => one.NodeId == manager.RaftId);
            if (Describe(peer, status.Membership.Learners.Contains(manager.RaftId), status.CommitIndex) is { } text)
            {
                texts[manager.NodeId] = text;
            }
        }

        return texts;
    }

    private static string? Describe(RaftPeerProgress peer, bool isLearner, ulong commitIndex)
    {
        if (peer is { IsReceivingSnapshot: true, IsActive: true })
        {
            return FormattableString.Invariant(
                $"it has received {peer.SnapshotReceivedBytes / 1e6:F1} of {peer.SnapshotTotalBytes / 1e6:F1} MB of a snapshot");
        }

        if (!isLearner)
        {
            return null;
        }

        return peer.NodeId == 0
            ? "it has no vote yet; ask the leader for its progress"
            : $"it has {Math.Min(peer.MatchIndex, commitIndex)} of {commitIndex} log entries, and no vote yet";
    }
}
