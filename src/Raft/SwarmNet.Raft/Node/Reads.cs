using System.Runtime.InteropServices;

namespace SwarmNet.Raft;

/// <summary>Linearizable reads (thesis §6.4), and who waits for them. All that come in one turn share one question.</summary>
internal sealed class Reads(RaftCore core, ApplyThread apply, int electionTicks)
{
    private const int DeadlineTimeouts = 4;

    // Came in, not asked yet.
    private readonly List<TaskCompletionSource<ulong>> _new = [];

    // Asked; the answer may be lost.
    private readonly List<ReadBatch> _asked = [];

    // The index is known; by index. It may lie beyond what this node gets to see of a leader that is gone.
    private readonly PriorityQueue<ReadBatch, ulong> _known = new();
    private long _ticks;

    public bool IsIdle => _asked.Count == 0;

    public void Add(TaskCompletionSource<ulong> completion) => _new.Add(completion);

    /// <summary>Asks the core for all that were added.</summary>
    public void AskForNew()
    {
        if (_new.Count > 0)
        {
            _asked.Add(Ask(new ReadBatch(0, _ticks, _ticks + (DeadlineTimeouts * electionTicks), [.. _new])));
            _new.Clear();
        }
    }

    /// <summary>Takes the core's answers.</summary>
    public void Take(IReadOnlyList<RaftRead> reads)
    {
        for (int i = 0; i < reads.Count; i++)
        {
            RaftRead read = reads[i];
            int at = _asked.FindIndex(batch => batch.Id == read.Id);
            if (at >= 0)
            {
                _known.Enqueue(_asked[at], read.Index);
                _asked.RemoveAt(at);
            }
        }

        Serve();
    }

    /// <summary>Hands those to the state machine's thread whose entries it has been given.</summary>
    public void Serve()
    {
        while (_known.TryPeek(out ReadBatch known, out ulong index) && index <= apply.HandedIndex)
        {
            _known.Dequeue();
            apply.Add(new ApplyJob(ApplyJobKind.Reads, known.Waiting, new LogEntry(0, index, EntryType.Noop, default)));
        }
    }

    public void Tick()
    {
        _ticks++;
        Span<ReadBatch> batches = CollectionsMarshal.AsSpan(_asked);
        for (int i = 0; i < batches.Length; i++)
        {
            // A new question has a new id: a late answer to the old one does not count (etcd issue 20418).
            if (batches[i].Id == 0 || _ticks - batches[i].AskedAt >= electionTicks)
            {
                batches[i] = Ask(batches[i]);
            }
        }

        int kept = 0;
        foreach (ReadBatch batch in batches)
        {
            if (_ticks < batch.Deadline)
            {
                batches[kept++] = batch;
                continue;
            }

            GiveUp(batch, NoLeader());
        }

        CollectionsMarshal.SetCount(_asked, kept);
        GiveUpKnown();
    }

    public void Fail(RaftException exception)
    {
        _new.ForEach(read => read.TrySetException(exception));
        foreach (ReadBatch batch in _asked)
        {
            batch.Waiting.ForEach(read => read.TrySetException(exception));
        }

        while (_known.TryDequeue(out ReadBatch known, out _))
        {
            known.Waiting.ForEach(read => read.TrySetException(exception));
        }
    }

    // Without a leader it is asked again with the next tick.
    private ReadBatch Ask(ReadBatch batch) => batch with { Id = core.TryReadIndex(out ulong id) ? id : 0, AskedAt = _ticks };

    private void GiveUpKnown()
    {
        bool isLate = false;
        foreach ((ReadBatch known, _) in _known.UnorderedItems)
        {
            isLate |= _ticks >= known.Deadline;
        }

        if (!isLate)
        {
            return;
        }

        List<(ReadBatch Known, ulong Index)> all = [.. _known.UnorderedItems];
        _known.Clear();
        foreach ((ReadBatch known, ulong index) in all)
        {
            if (_ticks < known.Deadline)
            {
                _known.Enqueue(known, index);
            }
            else
            {
                GiveUp(known, core.LeaderId == 0 ? NoLeader() : Behind(index));
            }
        }
    }

    private static void GiveUp(in ReadBatch batch, RaftUnavailableException reason) =>
        batch.Waiting.ForEach(read => read.TrySetException(reason));

    private RaftUnavailableException NoLeader() => new(
        $"No leader with a majority confirmed a read at Raft node {core.NodeId:x} within {DeadlineTimeouts} election timeouts; "
        + "of the voting members a majority must run and be reachable.");

    // A majority has confirmed this read, so nobody must be led to force a new cluster.
    private RaftUnavailableException Behind(ulong index)
    {
        string progress = core.IncomingSnapshot switch
        {
            (ulong received, 0) => $"it has received {received} bytes of a snapshot",
            (ulong received, ulong total) => $"it has received {received} of {total} bytes of a snapshot",
            null => $"it has {apply.HandedIndex} of {index} entries",
        };
        return new($"Raft node {core.NodeId:x} is catching up with a leader that has a majority: {progress}. Wait, or use another member.")
        {
            IsCatchingUp = true,
        };
    }

    private readonly record struct ReadBatch(ulong Id, long AskedAt, long Deadline, List<TaskCompletionSource<ulong>> Waiting);
}
