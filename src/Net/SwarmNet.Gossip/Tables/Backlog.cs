namespace SwarmNet.Gossip.Tables;

/// <summary>
/// A network's queue of changes that is too long for gossip alone. Each change is owed many transmissions and a round carries one packet,
/// so after a burst every node would repeat for minutes what all have long known. Meanwhile a node therefore compares digests with its
/// peers, which repairs what differs, and drops the queue once several in a row agree with it.
/// </summary>
internal sealed class Backlog(Network network)
{
    /// <summary>In gossip intervals, after a comparison that has found a difference or no answer.</summary>
    private const int Pause = 5;

    private TimeSpan _nextComparison;
    private int _agreements;

    /// <summary>Never while a peer cannot compare digests, because it depends on the transmissions.</summary>
    public bool IsActive => (network.Changes.Count > SyncQuestions.SmallSize || network.Changes.Bytes > SyncQuestions.SmallBytes)
        && network.Peers.Items.All(static attachment => TableDigests.AreUnderstoodBy(attachment.Peer));

    /// <summary>Asked in each round of gossip: whether to compare digests with a peer now.</summary>
    public bool TryBeginComparison(TableContext context)
    {
        if (context.Now < _nextComparison || !IsActive)
        {
            return false;
        }

        _nextComparison = context.Now + (Pause * context.Profile.GossipInterval);
        return true;
    }

    /// <summary>A change was queued, or a peer differs.</summary>
    public void Disagree() => _agreements = 0;

    /// <summary>A peer has the same digest.</summary>
    public void Agree(TableContext context)
    {
        _nextComparison = context.Now;
        if (IsActive && ++_agreements >= context.Profile.GossipNodes)
        {
            network.Changes.Clear();
        }
    }
}
