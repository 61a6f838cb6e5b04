using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Raft;

/// <summary>
/// The thread that owns the log on disk. It takes all jobs that wait and makes one batch of them: one write, one fsync (group commit). A full disk
/// is waited out; any other failure ends the thread, and with it the node. While it is idle, another thread may write in its place.
/// </summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "Stop disposes it.")]
internal sealed class DiskThread
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(250);

    private readonly Action _wake;
    private readonly Action _work;
    private readonly Thread _thread;
    private readonly Doorbell _bell = new();

    // Under the gate: jobs for the disk, jobs that are done.
    private readonly Lock _gate = new();
    private readonly Queue<WriteJob> _waiting = new();
    private readonly Queue<WriteJob> _done = new();
    private long _waitingBytes;

    // Of who holds the pen: the batch, and whether it is still to be written.
    private readonly Lock _pen = new();
    private readonly GroupCommit _group;
    private bool _isTaken;

    // The timestamp at which the write that is under way began, or 0.
    private long _writingSince;

    private volatile bool _isStopping;
    private volatile Exception? _fault;
    private volatile RaftDiskFullException? _full;

    /// <summary>
    /// When there are news, <paramref name="wake"/> is called, or <paramref name="work"/> if this thread has nothing else to do: it takes the node's
    /// turn, and so spares a thread its waking.
    /// </summary>
    public DiskThread(WriteAheadLog log, SnapshotStore snapshots, ulong nodeId, Action wake, Action work)
    {
        _group = new GroupCommit(log, snapshots);
        _wake = wake;
        _work = work;
        _thread = new Thread(Run) { IsBackground = true, Name = $"raft-disk-{nodeId:x}" };
    }

    /// <summary>What ended the thread.</summary>
    public Exception? Fault => _fault;

    /// <summary>While the disk is full: the sentence that says so.</summary>
    public RaftDiskFullException? Full => _full;

    /// <summary>What the entries take that wait to be written.</summary>
    public long WaitingBytes => Volatile.Read(ref _waitingBytes);

    /// <summary>How long the write that is under way has taken; zero without one.</summary>
    public TimeSpan WritingFor => Volatile.Read(ref _writingSince) is not 0 and var since ? Stopwatch.GetElapsedTime(since) : TimeSpan.Zero;

    private bool HasWaiting
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count > 0;
            }
        }
    }

    public void Start() => _thread.Start();

    /// <summary>Adds a job for the next <see cref="Flush"/> or <see cref="TryWriteHere"/>.</summary>
    public void Add(WriteJob job)
    {
        lock (_gate)
        {
            _waiting.Enqueue(job);
            _waitingBytes += job.Bytes;
        }
    }

    /// <summary>Lets the thread have what was added.</summary>
    public void Flush()
    {
        if (_full is null && HasWaiting)
        {
            _bell.Ring();
        }
    }

    /// <summary>
    /// As <see cref="Flush"/>, but if nobody is writing and nothing but entries wait, the calling thread writes them. True: it did, and the node
    /// has yet to hear of it.
    /// </summary>
    public bool TryWriteHere()
    {
        bool isWritten = false;
        if (_pen.TryEnter())
        {
            try
            {
                isWritten = !_isTaken && TryWrite(onlyPlain: true);
                if (_isTaken)
                {
                    // The thread waits for space.
                    _bell.Ring();
                }
            }
            finally
            {
                _pen.Exit();
            }
        }

        Flush();
        return isWritten;
    }

    /// <summary>The oldest job that is finished.</summary>
    public bool TryTakeDone([NotNullWhen(true)] out WriteJob? job)
    {
        lock (_gate)
        {
            return _done.TryDequeue(out job);
        }
    }

    /// <summary>Ends the thread after the write that is under way; what waits is dropped, as in a crash.</summary>
    public void Stop()
    {
        _isStopping = true;
        _bell.Ring();
        _thread.Join();
        lock (_pen)
        {
            _group.Dispose();
            foreach (WriteJob job in _isTaken ? _done.Concat(_group.Jobs) : _done)
            {
                job.Installed?.Dispose();
            }
        }
    }

    private void Run()
    {
        while (!_isStopping && _fault is null)
        {
            bool isWritten;
            lock (_pen)
            {
                isWritten = TryWrite(onlyPlain: false);
            }

            if (isWritten)
            {
                (HasWaiting ? _wake : _work)();
            }
            else if (_full is null)
            {
                _bell.Wait();
            }
            else
            {
                _bell.Wait(s_retryInterval);
            }
        }
    }

    // One batch, with the pen in hand.
    private bool TryWrite(bool onlyPlain)
    {
        if (_isStopping || _fault is not null || !(_isTaken = _isTaken || TryTake(onlyPlain)))
        {
            return false;
        }

        try
        {
            Volatile.Write(ref _writingSince, Stopwatch.GetTimestamp());
            _group.Write();
        }
        catch (RaftDiskFullException exception)
        {
            // Nothing of it counts, and nobody was told so: it can be tried again.
            if (Interlocked.Exchange(ref _full, exception) is null)
            {
                _wake();
            }

            return false;
        }
        catch (Exception exception)
        {
            _fault = exception;
            _wake();
            return false;
        }
        finally
        {
            Volatile.Write(ref _writingSince, 0);
        }

        _full = null;
        _isTaken = false;
        lock (_gate)
        {
            foreach (WriteJob job in _group.Jobs)
            {
                _waitingBytes -= job.Bytes;
                _done.Enqueue(job);
            }
        }

        return true;
    }

    private bool TryTake(bool onlyPlain)
    {
        lock (_gate)
        {
            if (_waiting.Count == 0 || (onlyPlain && !ArePlain(_waiting)))
            {
                return false;
            }

            _group.Take(_waiting);
            return true;
        }
    }

    private static bool ArePlain(Queue<WriteJob> jobs)
    {
        foreach (WriteJob job in jobs)
        {
            if (!job.IsPlain)
            {
                return false;
            }
        }

        return true;
    }
}
