using System.Diagnostics;

namespace SwarmNet.Raft;

/// <summary>Makes one batch of the jobs that wait: one write, one fsync. Used by one thread at a time.</summary>
internal sealed class GroupCommit(WriteAheadLog log, SnapshotStore snapshots) : IDisposable
{
    private const int MaxBytes = 8 << 20;

    private readonly List<LogEntry> _entries = [];
    private readonly SnapshotReceiver _receiver = new(snapshots);
    private HardState _hardState;
    private ulong _compactIndex;
    private bool _writes;

    /// <summary>What the batch is made of, in order.</summary>
    public List<WriteJob> Jobs { get; } = [];

    /// <summary>Takes as many jobs off the queue (not empty) as make one batch: a snapshot voids what is before it, so a piece begins one.</summary>
    public void Take(Queue<WriteJob> waiting)
    {
        Jobs.Clear();
        _entries.Clear();
        _writes = false;
        _compactIndex = 0;
        long bytes = 0;
        while (waiting.TryPeek(out WriteJob? job) && bytes < MaxBytes && (job.Piece is null || Jobs.Count == 0))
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
    /// <exception cref="RaftDiskFullException">The disk is full. Nothing was acknowledged: it can be tried again.</exception>
    /// <exception cref="RaftStorageException">The disk failed.</exception>
    public void Write()
    {
        WriteJob first = Jobs[0];
        if (first.Piece is { } piece)
        {
            first.Installed ??= _receiver.Take(piece);
        }

        SnapshotHeader? installed = first.Installed?.Header;
        if (_writes)
        {
            long start = Stopwatch.GetTimestamp();
            log.Append(_hardState, _entries, installed is null ? null : (installed.Index, installed.Term));
            RaftTelemetry.Writes.Record(Stopwatch.GetElapsedTime(start).TotalSeconds);
            _receiver.Committed(_hardState.Commit);
        }

        if (installed is not null || _compactIndex > 0)
        {
            log.Compact(installed is null ? _compactIndex : snapshots.OldestIndex);
        }

        foreach (WriteJob job in Jobs)
        {
            DoKeyWork(job);
        }
    }

    public void Dispose() => _receiver.Dispose();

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
