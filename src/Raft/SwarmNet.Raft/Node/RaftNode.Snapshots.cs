namespace SwarmNet.Raft;

// Snapshots of the state machine.
public sealed partial class RaftNode
{
    // Entries that stay in memory for slow followers when snapshots are only taken on request.
    private const int DefaultKeepEntries = 10_000;

    // Who waits for a snapshot, and of which entry at least.
    private readonly List<(ulong Index, TaskCompletionSource<ulong> Completion)> _snapshotsAsked = [];
    private int _snapshotEntries;

    // The newest snapshot on disk, and one that is on its way there.
    private ulong _snapshotIndex;
    private SnapshotSave? _saving;

    // When the next one is due: what came since, and, after a full disk, not before this entry.
    private long _bytesSinceSnapshot;
    private long _snapshotLengthBytes;
    private ulong _snapshotDueIndex;

    // A snapshot from the leader is being written.
    private bool IsInstalling => _core.AppliedIndex != _handedIndex;

    // Asked at every turn of the loop: a lambda in it, or in AnswerSnapshots, would cost an object each time, also where it returns early.
    private void TakeSnapshotWhenDue()
    {
        ulong applied = _core.AppliedIndex;
        if (_saving is not null || IsInstalling)
        {
            return;
        }

        AnswerSnapshots();
        if (IsSnapshotDue(applied)
            && _core.TryGetTerm(applied, out ulong term)
            // A node that joins knows no membership until an entry tells it: a snapshot without one would be of no use to anybody.
            && _core.MembershipAt(applied) is { Voters.Count: > 0 } membership)
        {
            _saving = new SnapshotSave(applied, term, membership, _snapshots, _inbox.WakeUp);
            _bytesSinceSnapshot = 0;
            _apply.Add(new ApplyJob(ApplyJobKind.Capture, _saving));
        }
    }

    private bool IsSnapshotDue(ulong applied)
    {
        foreach ((ulong index, _) in _snapshotsAsked)
        {
            if (index <= applied)
            {
                return true;
            }
        }

        int entries = SnapshotEntries;
        return entries > 0 && applied >= _snapshotDueIndex
            && (applied >= _snapshotIndex + (ulong)entries || _bytesSinceSnapshot >= Math.Max(_options.SnapshotBytes, _snapshotLengthBytes));
    }

    private void AnswerSnapshots(RaftException? refused = null)
    {
        for (int i = _snapshotsAsked.Count - 1; i >= 0; i--)
        {
            (ulong index, TaskCompletionSource<ulong> completion) = _snapshotsAsked[i];
            if (refused is not null)
            {
                completion.TrySetException(refused);
            }
            else if (index <= _snapshotIndex)
            {
                completion.TrySetResult(_snapshotIndex);
            }
            else
            {
                continue;
            }

            _snapshotsAsked.RemoveAt(i);
        }
    }

    private void TakeSavedSnapshot()
    {
        if (_saving is not { IsDone: true } save)
        {
            return;
        }

        _saving = null;
        if (save.Fault is RaftDiskFullException full)
        {
            // Later again: the log is whole without it.
            _snapshotDueIndex = _core.AppliedIndex + (ulong)Math.Max(1, SnapshotEntries / 10);
            LogSnapshotPutOff(_logger, _options.NodeId, full.Message);
            AnswerSnapshots(full);
            return;
        }

        if (save.Fault is { } fault)
        {
            throw fault;
        }

        // One from the leader may have come in between.
        RaftSnapshot snapshot = save.Snapshot!;
        if (snapshot.Index > _snapshotIndex && !IsInstalling)
        {
            _snapshotIndex = snapshot.Index;
            _snapshotLengthBytes = snapshot.Data.Length;
            int entries = SnapshotEntries;
            _core.SnapshotTaken(snapshot.Index, entries > 0 ? entries : DefaultKeepEntries, _options.SnapshotBytes);
            WriteJob job = NewJob();
            job.CompactIndex = _snapshots.OldestIndex;
            Queue(job);
            RaftTelemetry.Snapshots.Add(1);
            LogSnapshot(_logger, _options.NodeId, snapshot.Index, snapshot.Data.Length);
        }
    }
}
