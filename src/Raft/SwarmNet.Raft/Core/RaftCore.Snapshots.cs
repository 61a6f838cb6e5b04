namespace SwarmNet.Raft;

// The leader's side of Raft paper §7: sending snapshots, and keeping the log that a member needs while it catches up.
public sealed partial class RaftCore
{
    // Election timeouts without progress after which no log is kept for a member. One that still answers heartbeats may be syncing a
    // large snapshot, or receiving a large command.
    private const int SilentTimeouts = 10;
    private const int StalledTimeouts = 50;

    // The last snapshot lets the log forget the entries up to the first index. Members that catch up keep it from the second one at most.
    private ulong _tailIndex;
    private ulong _retentionIndex;

    /// <summary>
    /// The most memory that entries before the tail may take for members that catch up; 0 = none stay. It counts from the next snapshot.
    /// </summary>
    internal long MaxRetainedBytes { get; set; }

    /// <summary>A member that made progress, and yet lost its entries with the last snapshot, because of that limit; 0 = none.</summary>
    internal ulong OutrunMember { get; private set; }

    /// <summary>
    /// Says that the piece of a snapshot asked for <paramref name="nodeId"/> cannot be had: the leader begins again with its newest.
    /// </summary>
    public void SnapshotUnavailable(ulong nodeId)
    {
        ThrowIfReadyOut();
        if (FindProgress(nodeId) is { State: ProgressState.Snapshot } progress)
        {
            progress.AbandonSnapshot();
        }
    }

    /// <summary>Reports a message that the edge has filled with its piece, so that the next piece need not wait for the answer.</summary>
    internal void SnapshotPieceSent(in RaftMessage message)
    {
        ThrowIfReadyOut();
        if (message.Term == _term)
        {
            FindProgress(message.To)?.Transfer?.Sent(message.Snapshot!, message.SnapshotBytes, _ticks);
        }
    }

    private void SendSnapshotPiece(ulong to, SnapshotTransfer transfer)
    {
        if (transfer.TryTakeNext(out ulong offset, out int bytes))
        {
            SendNow(new RaftMessage
            {
                Type = RaftMessageType.InstallSnapshot,
                To = to,
                LogIndex = transfer.Index,
                LogTerm = transfer.Term,
                Offset = offset,
                PieceBytes = bytes,
            });
        }
    }

    private void HandleInstallSnapshotResponse(in RaftMessage message, Progress progress)
    {
        if (progress.Transfer is { } transfer && message.LogIndex == transfer.Index && message.LogTerm == transfer.Term
            && transfer.Acknowledge(message.Offset, _ticks))
        {
            progress.AdvancedAt = _ticks;
        }
    }

    /// <summary>Forgets the entries up to <paramref name="tailIndex"/>, now or when no member needs them any more.</summary>
    private void CompactLog(ulong tailIndex)
    {
        if (MaxRetainedBytes == 0)
        {
            _log.Compact(tailIndex);
            ForgetOldMemberships();
            return;
        }

        _tailIndex = tailIndex;
        _retentionIndex = _log.OffsetIndex;
        ulong needed = OldestNeededIndex();
        long bytes = 0;
        _retentionIndex = tailIndex;
        while (_retentionIndex > needed && (bytes += _log.At(_retentionIndex).MemoryBytes) <= MaxRetainedBytes)
        {
            _retentionIndex--;
        }

        OutrunMember = 0;
        foreach (Progress progress in _progress)
        {
            bool losesEntries = progress.ResumeIndex >= _log.OffsetIndex && progress.ResumeIndex < _retentionIndex;
            if (losesEntries && progress.RecentlyActive && IsCatchingUp(progress))
            {
                OutrunMember = progress.Id;
            }
        }

        ReleaseLog();
    }

    private void ReleaseLog()
    {
        _log.Compact(OldestNeededIndex());
        ForgetOldMemberships();
        foreach (Progress progress in _progress)
        {
            // No entries could follow this snapshot, so the rest of it would be sent in vain.
            if (progress.Transfer?.Index < _log.OffsetIndex)
            {
                progress.AbandonSnapshot();
            }
        }
    }

    private ulong OldestNeededIndex()
    {
        ulong needed = _tailIndex;
        foreach (Progress progress in _progress)
        {
            if (progress.ResumeIndex >= Math.Max(_retentionIndex, _log.OffsetIndex) && IsCatchingUp(progress))
            {
                needed = Math.Min(needed, progress.ResumeIndex);
            }
        }

        return needed;
    }

    private bool IsCatchingUp(Progress progress)
    {
        long timeouts = progress.RecentlyActive || progress.WasActive ? StalledTimeouts : SilentTimeouts;
        return progress.AdvancedAt is { } advancedAt && _ticks - advancedAt < timeouts * _options.ElectionTicks;
    }
}
