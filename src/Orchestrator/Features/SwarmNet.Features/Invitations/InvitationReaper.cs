using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Invitations;

/// <summary>Takes invitations that have ended out of the store. They let nobody in before that either; gone, they stay so under a leader whose clock is behind.</summary>
internal sealed class InvitationReaper : IReconciler
{
    // A timer cannot wait for years.
    private static readonly TimeSpan s_longestWait = TimeSpan.FromDays(1);

    /// <inheritdoc/>
    public DateTimeOffset? Due { get; private set; }

    /// <inheritdoc/>
    public bool Wants(in StoreEvent change) => change.After is Cluster { Invitations.Count: > 0 };

    /// <inheritdoc/>
    public void Reset(StoreView view, DateTimeOffset now) => Due = now;

    /// <inheritdoc/>
    public void Observe(in StoreEvent change, DateTimeOffset now) => Due = now;

    /// <inheritdoc/>
    public WriteBatch? Plan(StoreView view, DateTimeOffset now)
    {
        if (view.Cluster is not { Invitations.Count: > 0 } cluster)
        {
            Due = null;
            return null;
        }

        if (InvitationBook.Valid(cluster, now).Count == cluster.Invitations.Count)
        {
            Due = cluster.Invitations.Select(one => one.ExpiresAt?.ToDateTimeOffset()).Append(now + s_longestWait).Min();
            return null;
        }

        // It stays due, and looks again after the write.
        var batch = new WriteBatch();
        batch.Add(Prune, static () => { });
        return batch;
    }

    private static bool Prune(StoreTransaction transaction)
    {
        transaction.Update(InvitationBook.ClusterToChange(transaction));
        return true;
    }
}
