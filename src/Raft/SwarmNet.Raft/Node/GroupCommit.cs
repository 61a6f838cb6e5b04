using System.Diagnostics;

namespace SwarmNet.Raft;

/// <summary>Makes one batch of the jobs that wait: one write, one fsync. Used by one thread.</summary>
internal sealed class GroupCommit(WriteAheadLog log, SnapshotStore snapshots)
{
    private const int MaxBytes = 8 << 20;

    private readonly List<LogEntry> _entries = [];
    private RaftSnapshot? _snapshot;
    private HardState _hardState;
    private ulong _compactIndex;
    private bool _writes;

    /// <summary>What the batch is made of, in order.</summary>
    public List<WriteJob> Jobs { get; } = [];

    /// <summary>Takes as many jobs off the queue (not empty) as make one batch: a snapshot voids what is before it, so it begins one.</summary>
    public void Take(Queue<WriteJob> waiting)
    {
        Jobs.Clear();
        _entries.Clear();
        _writes = false;
        _compactIndex = 0;
        _snapshot = waiting.Peek().Snapshot;
        long bytes = 0;
        while (waiting.TryPeek(out WriteJob? job) && bytes < MaxBytes && (job.Snapshot is null || Jobs.Count == 0))
        {
            Jobs.Add(waiting.Dequeue());
            _compactIndex = Math.Max(_compactIndex, job.CompactIndex);
            if (job.Writes)
            {
                _writes = true;
                _hardState = job.HardState;
                _entries.AddRange(job.Entries);
                bytes += job.Bytes;
            }
        }
    }

    /// <summary>Does them all; they are durable when it returns.</summary>
    /// <exception cref="RaftDiskFullException">The disk is full. Nothing was done: it can be tried again.</exception>
    /// <exception cref="RaftStorageException">The disk failed.</exception>
    public void Write()
    {
        if (_writes)
        {
            if (_snapshot is not null)
            {
                snapshots.Save(_snapshot);
            }

            long start = Stopwatch.GetTimestamp();
            log.Append(_hardState, _entries, _snapshot);
            RaftTelemetry.Writes.Record(Stopwatch.GetElapsedTime(start).TotalSeconds);
        }

        if (_snapshot is not null || _compactIndex > 0)
        {
            log.Compact(_snapshot is null ? _compactIndex : snapshots.OldestIndex);
        }

        foreach (WriteJob job in Jobs)
        {
            DoKeyWork(job);
        }
    }

    // Nothing else waits for it: a full disk is told to who asked.
    private void DoKeyWork(WriteJob job)
    {
        try
        {
            switch (job.KeyWork)
            {
                case KeyWork.Rotate:
                    log.Rotate();
                    job.Answer = log.LastIndexOfOlderKeys;
                    break;
                case KeyWork.DropOlder:
                    snapshots.DropOlderKeys(log.LastIndexOfOlderKeys);
                    log.Compact(snapshots.OldestIndex);
                    job.Answer = log.CurrentKeyOfAll ?? ulong.MaxValue;
                    break;
            }
        }
        catch (RaftDiskFullException exception)
        {
            job.Refused = exception;
        }
    }
}
