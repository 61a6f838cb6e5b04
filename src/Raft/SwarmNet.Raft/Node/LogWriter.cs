using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>Makes jobs for the disk of what the core wants written, and holds back the messages that must wait for them.</summary>
internal sealed class LogWriter(DiskThread disk, Outbox outbox, ulong nodeId, ILogger logger)
{
    private readonly Stack<WriteJob> _free = new();
    private int _jobsOut;
    private ulong _lastWriteId;
    private bool _toldFull;

    public bool IsIdle => _jobsOut == 0;

    public void Write(RaftReady ready)
    {
        if (!ready.MustSync && ready.Snapshot is null)
        {
            if (IsIdle)
            {
                outbox.Send(ready.Messages);
                return;
            }

            // What waits for a write that waits for space is old news by then, and the queue would grow as long as the disk is full.
            if (ready.Messages.Count == 0 || disk.Full is not null)
            {
                return;
            }
        }

        WriteJob job = NewJob();
        if (ready.Snapshot is { } piece)
        {
            if (piece.Offset == 0)
            {
                NodeLog.Receiving(logger, nodeId, piece.Index);
            }

            // Its answer waits for it, and so the leader's next piece.
            job.Add(piece);
        }

        if (ready.MustSync)
        {
            _lastWriteId = ready.WriteId;
            job.Writes = true;
            job.HardState = ready.HardState;
            job.Add(ready.Entries);
        }

        for (int i = 0; i < ready.Messages.Count; i++)
        {
            // Entries alias the core's log, which may have moved on by then.
            RaftMessage message = ready.Messages[i];
            job.Messages.Add(message.Entries.IsEmpty ? message : message with { Entries = message.Entries.ToArray() });
        }

        Queue(job);
    }

    /// <summary>Lets the log forget the entries up to this one.</summary>
    public void Compact(ulong index)
    {
        WriteJob job = NewJob();
        job.CompactIndex = index;
        Queue(job);
    }

    public void Ask(KeyWork work, TaskCompletionSource<ulong> completion)
    {
        WriteJob job = NewJob();
        job.KeyWork = work;
        job.Asked = completion;
        Queue(job);
    }

    /// <summary>Takes back a job that is done, and sends what waited for it.</summary>
    public void Finish(WriteJob job)
    {
        _jobsOut--;
        outbox.Send(job.Messages);
        job.Clear();
        _free.Push(job);
    }

    public void TellOfFullDisk()
    {
        string? problem = disk.Full?.Message;
        if (problem is null == _toldFull)
        {
            _toldFull = !_toldFull;
            if (problem is null)
            {
                NodeLog.SpaceAgain(logger, nodeId);
            }
            else
            {
                NodeLog.Full(logger, nodeId, problem);
            }
        }
    }

    private WriteJob NewJob() => _free.TryPop(out WriteJob? job) ? job : new WriteJob();

    private void Queue(WriteJob job)
    {
        job.WriteId = _lastWriteId;
        _jobsOut++;
        disk.Add(job);
    }
}
