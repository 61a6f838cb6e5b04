using System.Runtime.InteropServices;

namespace SwarmNet.Raft;

/// <summary>
/// The thread that runs the user's code: the state machine, in log order, and who hears of changes of the status. The node hands over
/// and never waits for it. A throw ends it, and with it the node.
/// </summary>
internal sealed class ApplyThread
{
    private const int MaxGatheredBytes = 16 << 10;

    private readonly IStateMachine _machine;
    private readonly Action<RaftStatus> _statusChanged;
    private readonly Action _wake;
    private readonly Thread _thread;
    private readonly Lock _gate = new();
    private readonly Doorbell _bell = new();

    // In the node's turn: added, not handed over yet.
    private readonly List<ApplyJob> _added = [];
    private bool _isAwaited;

    // Under the gate.
    private List<ApplyJob> _waiting = [];
    private bool _isStopping;

    // This thread's: what it works on, and where it is in there.
    private List<ApplyJob> _taken = [];
    private int _at;

    private ulong _appliedIndex;
    private long _waitingBytes;
    private Exception? _fault;
    private bool _isWatched = true;

    /// <summary><paramref name="wake"/> is called after a fault, and after progress while <see cref="IsWatched"/>.</summary>
    public ApplyThread(IStateMachine machine, ulong appliedIndex, ulong nodeId, Action<RaftStatus> statusChanged, Action wake)
    {
        _machine = machine;
        _appliedIndex = HandedIndex = appliedIndex;
        _statusChanged = statusChanged;
        _wake = wake;
        _thread = new Thread(Run) { IsBackground = true, Name = $"raft-apply-{nodeId:x}" };
    }

    /// <summary>The last entry that the state machine has.</summary>
    public ulong AppliedIndex => Volatile.Read(ref _appliedIndex);

    /// <summary>The last entry that was added, by itself or in a snapshot; behind the core's while a snapshot from the leader is being written.</summary>
    public ulong HandedIndex { get; private set; }

    /// <summary>What the entries take that wait to be applied.</summary>
    public long WaitingBytes => Volatile.Read(ref _waitingBytes);

    /// <summary>What ended the thread.</summary>
    public Exception? Fault => Volatile.Read(ref _fault);

    /// <summary>Whether the node is woken for each piece of progress; otherwise its next tick is soon enough.</summary>
    public bool IsWatched
    {
        get => Volatile.Read(ref _isWatched);
        set => Volatile.Write(ref _isWatched, value);
    }

    public void Start() => _thread.Start();

    /// <summary>Adds something for the next <see cref="Flush"/>; in the node's turn only.</summary>
    public void Add(in ApplyJob job)
    {
        if (job.Kind == ApplyJobKind.Entry)
        {
            Interlocked.Add(ref _waitingBytes, job.Entry.MemoryBytes);
            HandedIndex = job.Entry.Index;
        }
        else if (job.Argument is SnapshotReader snapshot)
        {
            HandedIndex = snapshot.Header.Index;
        }

        _isAwaited |= job.Argument is not null;
        _added.Add(job);
    }

    /// <summary>Hands over what was added. With <paramref name="mayGather"/> a few entries that nobody waits for stay, and share the thread's waking with later ones.</summary>
    public void Flush(bool mayGather = false)
    {
        if (_added.Count == 0 || (mayGather && !_isAwaited && !IsWatched && WaitingBytes < MaxGatheredBytes))
        {
            return;
        }

        lock (_gate)
        {
            _waiting.AddRange(_added);
        }

        _bell.Ring();
        _added.Clear();
        _isAwaited = false;
    }

    /// <summary>Ends the thread after the call that it is in; who waits for the rest is told why not.</summary>
    public void Stop(RaftProposalLostException lost)
    {
        Flush();
        lock (_gate)
        {
            _isStopping = true;
        }

        _bell.Ring();
        _thread.Join();
        Fail(CollectionsMarshal.AsSpan(_taken)[_at..], lost);
        Fail(CollectionsMarshal.AsSpan(_waiting), lost);
    }

    private static void Fail(ReadOnlySpan<ApplyJob> jobs, RaftProposalLostException lost)
    {
        foreach (ref readonly ApplyJob job in jobs)
        {
            Proposer.Fail(job.Argument, lost);
            (job.Argument as List<TaskCompletionSource<ulong>>)?.ForEach(read => read.TrySetException(lost));
            (job.Argument as SnapshotReader)?.Dispose();
        }
    }

    private void Run()
    {
        try
        {
            while (Take())
            {
                for (; _at < _taken.Count && !Volatile.Read(ref _isStopping); _at++)
                {
                    Do(CollectionsMarshal.AsSpan(_taken)[_at]);
                }

                if (IsWatched)
                {
                    _wake();
                }
            }
        }
        catch (Exception exception)
        {
            Volatile.Write(ref _fault, exception);
            _wake();
        }
    }

    private bool Take()
    {
        _bell.Wait();
        lock (_gate)
        {
            if (_isStopping)
            {
                return false;
            }

            _taken.Clear();
            _at = 0;
            (_taken, _waiting) = (_waiting, _taken);
            return true;
        }
    }

    private void Do(in ApplyJob job)
    {
        switch (job.Kind)
        {
            case ApplyJobKind.Entry:
                Apply(job.Entry);
                Proposer.Succeed(job.Argument, job.Entry.Index);
                break;
            case ApplyJobKind.Restore:
                using (SnapshotReader snapshot = (SnapshotReader)job.Argument!)
                {
                    SnapshotRestore.Run(_machine, snapshot.Header.Index, snapshot);
                    Volatile.Write(ref _appliedIndex, snapshot.Header.Index);
                }

                break;
            case ApplyJobKind.Capture:
                ((SnapshotSave)job.Argument!).Start(_machine);
                break;
            case ApplyJobKind.Reads:
                foreach (TaskCompletionSource<ulong> read in (List<TaskCompletionSource<ulong>>)job.Argument!)
                {
                    read.TrySetResult(job.Entry.Index);
                }

                break;
            case ApplyJobKind.Status:
                _statusChanged((RaftStatus)job.Argument!);
                break;
        }
    }

    private void Apply(in LogEntry entry)
    {
        if (entry.Type == EntryType.Command)
        {
            _machine.Apply(entry.Index, entry.Data.Span);
        }

        Volatile.Write(ref _appliedIndex, entry.Index);
        Interlocked.Add(ref _waitingBytes, -entry.MemoryBytes);
    }
}
