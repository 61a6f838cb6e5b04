namespace SwarmNet.Raft;

/// <summary>When a node takes its next snapshot without being asked. In the node's turn, but for <see cref="Entries"/>.</summary>
internal sealed class SnapshotSchedule(RaftOptions options)
{
    // A snapshot then costs at most 5/3 of what the log has cost, and a restart replays at most 60 % of the state's size.
    private const int LogPercentOfState = 60;

    // A member gets the snapshot and the log after it. With more log than this, a new snapshot saves it time.
    private const int StalePercentOfState = 5;
    private const int MinStaleBytes = 1 << 20;

    // The header and the check of an entry's record: docs/internals/state-formats.md.
    private const int RecordOverheadBytes = 46;

    private volatile int _entries = options.SnapshotEntries;
    private volatile bool _isProportional = !options.HasSnapshotEntries;

    // What the entries since the last snapshot take in memory, and in the log's files.
    private long _memoryBytes;
    private long _logBytes;

    // Of those bytes in the files, what the snapshot that is being written covers.
    private long _coveredLogBytes;
    private ulong _notBeforeIndex;

    /// <summary>See <see cref="RaftNode.SnapshotEntries"/>. Once it is set, the size of the state no longer delays a snapshot.</summary>
    public int Entries
    {
        get => _entries;
        set
        {
            _entries = value;
            _isProportional = false;
        }
    }

    /// <summary>Counts an entry that goes to the state machine.</summary>
    public void Count(in LogEntry entry)
    {
        _memoryBytes += entry.MemoryBytes;
        _logBytes += entry.Data.Length + RecordOverheadBytes;
    }

    /// <summary>Says that a snapshot of all entries so far is being written. If it fails, the log is still as long.</summary>
    public void Begin()
    {
        _memoryBytes = 0;
        _coveredLogBytes = _logBytes;
    }

    /// <summary>Says that the snapshot which began last is on disk.</summary>
    public void Succeed()
    {
        _logBytes -= _coveredLogBytes;
        _coveredLogBytes = 0;
    }

    public void PutOffUntil(ulong index) => _notBeforeIndex = index;

    public bool IsDue(ulong appliedIndex, SnapshotHeader newest)
    {
        int entries = Entries;
        if (entries <= 0 || appliedIndex < _notBeforeIndex)
        {
            return false;
        }

        if (_memoryBytes >= Math.Max(options.SnapshotBytes, newest.LengthBytes))
        {
            return true;
        }

        if (appliedIndex < newest.Index + (ulong)entries)
        {
            return false;
        }

        return !_isProportional || _logBytes >= newest.LengthBytes * LogPercentOfState / 100;
    }

    /// <summary>Whether a member that needs a snapshot should get a new one. An interval that a program has set is kept.</summary>
    public bool IsStale(SnapshotHeader newest) =>
        _isProportional && _logBytes >= Math.Max(newest.LengthBytes * StalePercentOfState / 100, MinStaleBytes);
}
