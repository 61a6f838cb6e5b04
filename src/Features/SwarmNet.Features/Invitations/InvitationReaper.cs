namespace SwarmNet.Features.Invitations;

/// <summary>Takes invitations that have ended out of the store. They let nobody in before that either; gone, they stay so under a leader whose clock is behind.</summary>
internal sealed class InvitationReaper : IReconciler
{
    // A timer cannot wait for years.
    private static readonly TimeSpan s_longestWait = TimeSpan.FromDays(1);

    public DateTimeOffset? Due { get; private set; }

    public bool Wants(in StoreEvent change) => change.After is Cluster { Invitations.Count: > 0 };

    public void Reset(StoreView view, DateTimeOffset now) => Due = now;

    public void Observe(in StoreEvent change, DateTimeOffset now) => Due = now;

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
        batch.Add(Prune);
        return batch;
    }

    private static bool Prune(StoreTransaction transaction)
    {
        transaction.Update(InvitationBook.ClusterToChange(transaction));
        return true;
    }
}
