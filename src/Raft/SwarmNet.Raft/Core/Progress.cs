namespace SwarmNet.Raft;

/// <summary>What a leader knows of one member (Raft paper, figure 2, nextIndex and matchIndex). Invariant: Match &lt; Next.</summary>
internal sealed class Progress(ulong id, CatchUpWindow window)
{
    public ulong Id => id;

    public ulong Match { get; set; }

    public ulong Next { get; set; } = 1;

    public ProgressState State { get; private set; }

    /// <summary>Probing: one append is out; wait for its answer or the next heartbeat's.</summary>
    public bool ProbeSent { get; set; }

    /// <summary>Send an append although there is nothing new: everything allowed is sent but not acknowledged, so it may be lost.</summary>
    public bool NeedsProbe { get; set; }

    /// <summary>The highest commit index that it was sent.</summary>
    public ulong SentCommit { get; set; }

    /// <summary>The commit index that a read of its own waits for.</summary>
    public ulong AwaitedCommit { get; set; }

    /// <summary>Whether it answered since the quorum was last checked.</summary>
    public bool RecentlyActive { get; set; }

    /// <summary>Whether it had answered when the quorum was last checked.</summary>
    public bool WasActive { get; set; }

    /// <summary>The highest read round that it answered.</summary>
    public ulong ReadRound { get; set; }

    /// <summary>Appends on their way.</summary>
    public Inflights Inflights { get; } = new();

    /// <summary>Limits the snapshot, and the entries that are already committed when they are sent.</summary>
    public CatchUpWindow Window => window;

    /// <summary>The snapshot on its way; null in any other state.</summary>
    public SnapshotTransfer? Transfer { get; private set; }

    /// <summary>The tick at which it last acknowledged something new and was still behind; null if it was not behind.</summary>
    public long? AdvancedAt { get; set; }

    /// <summary>The entry after which it needs the log.</summary>
    public ulong ResumeIndex => Transfer?.Index ?? Match;

    public void BecomeProbe()
    {
        Next = Match + 1;
        State = ProgressState.Probe;
        ProbeSent = false;
        NeedsProbe = false;
        Transfer = null;
        Inflights.Clear();
    }

    public void BecomeReplicate()
    {
        BecomeProbe();
        State = ProgressState.Replicate;
    }

    public void BecomeSnapshot(ulong index, ulong term)
    {
        BecomeProbe();
        State = ProgressState.Snapshot;
        Transfer = new SnapshotTransfer(index, term, window);
    }

    /// <summary>The newest snapshot follows, not at once but with the next answer to a heartbeat.</summary>
    public void AbandonSnapshot()
    {
        BecomeProbe();
        ProbeSent = true;
    }

    /// <summary>True when <paramref name="match"/> is news.</summary>
    public bool TryUpdate(ulong match, long now)
    {
        Next = Math.Max(Next, match + 1);
        if (match <= Match)
        {
            return false;
        }

        Match = match;
        Inflights.FreeTo(match, window, now);
        return true;
    }
}
