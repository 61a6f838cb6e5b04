namespace SwarmNet.Gossip.Tables;

/// <summary>
/// A network's queue of changes that is too long for gossip alone. Each change is owed many transmissions and a round carries one packet,
/// so after a burst every node would repeat for minutes what all have long known. Meanwhile a node therefore compares digests with its
/// peers, which repairs what differs, and drops the queue once several in a row agree with it.
/// </summary>
internal sealed class Backlog(Network network)
{
    // In gossip intervals, between comparisons that do not agree. While changes keep coming, each finds many that are only on their way.
    private const int QuietPause = 3;
    private const int BusyPause = 10;

    /// <summary>So many of the last changes keep their transmissions. A peer may have dropped its queue before they were known.</summary>
    private const int Stragglers = 16;

    private TimeSpan _lastComparison;
    private TimeSpan _lastChange;
    private int _agreements;

    /// <summary>Never while a peer cannot compare digests, because it depends on the transmissions.</summary>
    public bool IsActive => (network.Changes.Count > SyncQuestions.SmallSize || network.Changes.Bytes > SyncQuestions.SmallBytes)
        && network.Peers.Items.All(static attachment => TableDigests.AreUnderstoodBy(attachment.Peer));

    /// <summary>Asked in each round of gossip: whether to compare digests with a peer now.</summary>
    public bool TryBeginComparison(TableContext context)
    {
        var round = context.Profile.GossipInterval;
        var pause = _agreements > 0 ? 1 : context.Now - _lastChange >= QuietPause * round ? QuietPause : BusyPause;
        if (context.Now - _lastComparison < pause * round || !IsActive)
        {
            return false;
        }

        _lastComparison = context.Now;
        return true;
    }

    /// <summary>An entry has changed on this node.</summary>
    public void Change(TimeSpan now) => (_lastChange, _agreements) = (now, 0);

    /// <summary>A peer has another digest.</summary>
    public void Disagree() => _agreements = 0;

    /// <summary>A peer has the same digest.</summary>
    public void Agree(TableContext context)
    {
        if (IsActive && ++_agreements >= context.Profile.GossipNodes)
        {
            network.Changes.KeepNewest(Stragglers);
        }
    }
}
