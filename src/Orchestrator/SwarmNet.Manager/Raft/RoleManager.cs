using Microsoft.Extensions.Logging;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;
using SwarmNet.Raft;
using RaftMembership = SwarmNet.Raft.RaftMembership;

namespace SwarmNet.Manager.Raft;

/// <summary>The leader's loop over <see cref="RolePlan"/>: looks, and does what is next, until nothing is.</summary>
internal sealed partial class RoleManager(ClusterStore store, RaftNode raft, ulong self, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(250);

    // Raft asks who answered once per election timeout: one silent look in between says nothing.
    internal const int SilentLooks = 8;

    private readonly Dictionary<ulong, int> _silentLooks = [];

    /// <summary>
    /// The peer's count of silent looks after one more look. Raft presumes voters active for the first two election timeouts of a term. One
    /// that has acknowledged nothing by then, such as the last leader, has had its time already.
    /// </summary>
    public static int CountSilence(RaftPeerProgress peer, int before) =>
        peer.IsActive ? 0 : peer is { MatchIndex: 0, IsLearner: false } ? SilentLooks : Math.Min(before + 1, SilentLooks);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var changes = store.Watch(change => StoreView.IsNonWorker(change.Before) || StoreView.IsNonWorker(change.After), capacity: 1);
        try
        {
            while (true)
            {
                while (changes.Events.TryRead(out _))
                {
                }

                var isSettled = false;
                try
                {
                    isSettled = await LookAsync(cancellationToken);
                }
                catch (Exception failure) when (failure is RaftException or StoreException)
                {
                    // Lost, busy or in the way of another change: the next look sees what has become of it.
                    LogPutOff(logger, failure.Message);
                }

                await Task.Delay(Polling.Delay(s_period, time), time, cancellationToken);
                if (isSettled)
                {
                    await changes.Events.WaitToReadAsync(cancellationToken);
                }
            }
        }
        catch (OperationCanceledException)
        {
        }
    }

    /// <summary>True when this is the only member and nothing was to be done: then only a change of a node brings new work.</summary>
    private async Task<bool> LookAsync(CancellationToken cancellationToken)
    {
        var progress = await raft.GetProgressAsync(cancellationToken);
        foreach (var peer in progress)
        {
            _silentLooks[peer.NodeId] = CountSilence(peer, _silentLooks.GetValueOrDefault(peer.NodeId));
        }

        var membership = raft.Status.Membership;
        var plan = RolePlan.Next(
            store.View, membership, progress, self, id => id == self || (_silentLooks.TryGetValue(id, out var looks) && looks < SilentLooks));
        if (plan.Nodes.Count > 0)
        {
            await store.UpdateBatchAsync(plan.Nodes, Settle, cancellationToken);
        }

        if (plan.Changes.Count > 0)
        {
            LogChanges(logger, string.Join(", ", plan.Changes.Select(change => $"{change.Type} {change.NodeId:x}")), membership);
            await raft.ChangeMembershipAsync(plan.Changes, cancellationToken);
        }
        else if (plan.TransferTo != 0)
        {
            await raft.TransferLeadershipAsync(plan.TransferTo, cancellationToken);
        }

        return progress.Count == 1 && plan is { Nodes.Count: 0, Changes.Count: 0, TransferTo: 0 };
    }

    // What somebody has changed meanwhile waits for the next look.
    internal static void Settle(StoreTransaction transaction, Node node)
    {
        if (transaction.View.Nodes.Get(node.Id) is { } current && current.Meta.Version.Equals(node.Meta.Version))
        {
            transaction.Update(node.Clone());
        }
    }

    [LoggerMessage(2010, LogLevel.Information, "The managers change: {Changes}; until now {Membership}.")]
    private static partial void LogChanges(ILogger logger, string changes, RaftMembership membership);

    [LoggerMessage(2011, LogLevel.Debug, "A change of the managers is put off: {Reason}")]
    private static partial void LogPutOff(ILogger logger, string reason);
}
