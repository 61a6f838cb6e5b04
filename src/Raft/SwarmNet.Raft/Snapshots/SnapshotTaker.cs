using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>Snapshots of this node's state machine: when the next one is due, who waits for it, and what the log may forget then.</summary>
internal sealed class SnapshotTaker(
    RaftCore core, RecoveredState recovered, ApplyThread apply, LogWriter log, RaftNodeOptions options, ILogger logger, Action wake)
{
    // Entries that stay in memory for slow followers when snapshots are only taken on request.
    private const int DefaultKeepEntries = 10_000;

    private readonly SnapshotStore _store = recovered.Snapshots;

    // Who waits for a snapshot, and of which entry at least.
    private readonly List<(ulong Index, TaskCompletionSource<ulong> Completion)> _asked = [];
    private int _entries = options.SnapshotEntries;

    // The newest snapshot on disk, and one that is on its way there.
    private SnapshotHeader _newest = recovered.Snapshot;
    private SnapshotSave? _saving;

    // When the next one is due: what came since, and, after a full disk, not before this entry.
    private long _bytesSince;
    private ulong _dueIndex;

    /// <summary>See <see cref="RaftNode.SnapshotEntries"/>; any thread may use it.</summary>
    public int Entries
    {
        get => Volatile.Read(ref _entries);
        set => Volatile.Write(ref _entries, value);
    }

    // A snapshot from the leader is being written.
    private bool IsInstalling => core.AppliedIndex != apply.HandedIndex;

    /// <summary>Asks for one that has at least this entry; 0 = what is applied now.</summary>
    public void Ask(ulong index, TaskCompletionSource<ulong> completion) => _asked.Add((index == 0 ? core.AppliedIndex : index, completion));

    /// <summary>Counts an entry that goes to the state machine.</summary>
    public void Count(in LogEntry entry) => _bytesSince += entry.MemoryBytes;

    /// <summary>Says that one from the leader is on disk.</summary>
    public void Installed(SnapshotHeader snapshot)
    {
        _newest = snapshot;
        _bytesSince = 0;
    }

    // Asked at every turn: a lambda in it, or in Answer, would cost an object each time, also where it returns early.
    public void TakeWhenDue()
    {
        ulong applied = core.AppliedIndex;
        if (_saving is not null || IsInstalling)
        {
            return;
        }

        Answer();
        if (IsDue(applied)
            && core.TryGetTerm(applied, out ulong term)
            // A node that joins knows no membership until an entry tells it: a snapshot without one would be of no use to anybody.
            && core.MembershipAt(applied) is { Voters.Count: > 0 } membership)
        {
            _saving = new SnapshotSave(applied, term, membership, _store, wake);
            _bytesSince = 0;
            apply.Add(new ApplyJob(ApplyJobKind.Capture, _saving));
        }
    }

    /// <summary>Looks whether the one that was on its way is on disk; throws what kept it from there, but for a full disk.</summary>
    public void TakeSaved()
    {
        _store.ThrowIfWrittenLate();
        if (_saving is not { IsDone: true } save)
        {
            return;
        }

        _saving = null;
        if (save.Fault is RaftDiskFullException full)
        {
            // Later again: the log is whole without it.
            _dueIndex = core.AppliedIndex + (ulong)Math.Max(1, Entries / 10);
            NodeLog.SnapshotPutOff(logger, options.NodeId, full.Message);
            Answer(full);
            return;
        }

        if (save.Fault is NotSupportedException missing && BufferedSnapshots.IsMissing(missing))
        {
            // The log is whole without snapshots. Stopping would stop every member at the same entry.
            _dueIndex = core.AppliedIndex + (ulong)Math.Max(Entries, DefaultKeepEntries);
            NodeLog.NoSnapshots(logger, options.NodeId, missing.Message);
            Answer(new RaftException(missing.Message, missing));
            return;
        }

        SnapshotHeader snapshot = save.Snapshot ?? throw save.Fault!;

        // One from the leader may have come in between.
        if (snapshot.Index > _newest.Index && !IsInstalling)
        {
            _newest = snapshot;
            core.SnapshotTaken(snapshot.Index, Entries is > 0 and int entries ? entries : DefaultKeepEntries, options.SnapshotBytes);
            log.Compact(_store.OldestIndex);
            RaftTelemetry.Snapshots.Add(1);
            NodeLog.Snapshot(logger, options.NodeId, snapshot.Index, snapshot.LengthBytes);
        }
    }

    /// <summary>Waits for one that is being written; call it when the state machine has stopped.</summary>
    public void Stop(RaftException lost)
    {
        _saving?.Join();
        Answer(lost);
    }

    private bool IsDue(ulong applied)
    {
        foreach ((ulong index, _) in _asked)
        {
            if (index <= applied)
            {
                return true;
            }
        }

        int entries = Entries;
        return entries > 0 && applied >= _dueIndex
            && (applied >= _newest.Index + (ulong)entries || _bytesSince >= Math.Max(options.SnapshotBytes, _newest.LengthBytes));
    }

    private void Answer(RaftException? refused = null)
    {
        for (int i = _asked.Count - 1; i >= 0; i--)
        {
            (ulong index, TaskCompletionSource<ulong> completion) = _asked[i];
            if (refused is not null)
            {
                completion.TrySetException(refused);
            }
            else if (index <= _newest.Index)
            {
                completion.TrySetResult(_newest.Index);
            }
            else
            {
                continue;
            }

            _asked.RemoveAt(i);
        }
    }
}
