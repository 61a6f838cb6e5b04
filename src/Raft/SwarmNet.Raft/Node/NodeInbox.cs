using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Raft;

/// <summary>
/// What waits for a node, and whose turn it is to work on that. Bounded by count and by bytes, filled from any thread, emptied whole; a full one
/// makes askers wait. One thread at a time has the turn, and nobody waits for it: who finds it taken leaves the news to that thread. Nothing is
/// allocated in the steady state.
/// </summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The semaphore has no wait handle: nothing to free, and late callers may still be in it.")]
internal sealed class NodeInbox(int capacity, long maxBytes)
{
    private readonly SemaphoreSlim _space = new(capacity);
    private readonly Lock _gate = new();

    // Of the node's own thread.
    private readonly Doorbell _bell = new();

    // Under the gate.
    private List<NodeInput> _items = [];
    private long _bytes;
    private long _heldBytes;
    private TaskCompletionSource? _room;
    private bool _hasNews;
    private bool _isTurnTaken;
    private bool _isClosed;

    /// <summary>Whether all inputs and ticks so far have been handled.</summary>
    public bool IsDrained
    {
        get
        {
            lock (_gate)
            {
                return !_hasNews && !_isTurnTaken;
            }
        }
    }

    /// <summary>False when it is full or closed. Without <paramref name="wake"/> the caller goes on with <see cref="TryBeginTurn"/>.</summary>
    public bool TryAdd(in NodeInput input, bool wake = true) => _space.Wait(0) && Add(input, wake, mayWait: false, out _);

    /// <summary>Waits while it is full; false when it is closed.</summary>
    public async ValueTask<bool> AddAsync(NodeInput input, CancellationToken cancellationToken)
    {
        while (true)
        {
            await _space.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (Add(input, wake: true, mayWait: true, out Task? room))
            {
                return true;
            }

            if (room is null)
            {
                return false;
            }

            await room.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Asks for a turn, also with nothing in here: the clock, the disk or the state machine has news.</summary>
    public void WakeUp()
    {
        lock (_gate)
        {
            _hasNews = true;
            if (_isTurnTaken)
            {
                return;
            }
        }

        _bell.Ring();
    }

    /// <summary>Nothing more is taken in; who waits to add is told so. The next turn is the last one, and that of the node's own thread.</summary>
    public void Close()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;
            _room?.TrySetResult();
        }

        _bell.Ring();

        // Each that finds it closed lets the next one in.
        _space.Release();
    }

    /// <summary>For the node's own thread: sleeps until there are news and nobody has the turn, and takes it. False: it is closed, the turn is the last.</summary>
    public bool WaitForTurn()
    {
        while (true)
        {
            lock (_gate)
            {
                if (!_isTurnTaken && (_hasNews || _isClosed))
                {
                    _isTurnTaken = true;
                    return !_isClosed;
                }
            }

            _bell.Wait();
        }
    }

    /// <summary>For any other thread. False: it is closed, or another one has the turn, which will be followed by one more.</summary>
    public bool TryBeginTurn()
    {
        lock (_gate)
        {
            _hasNews = true;
            return !_isTurnTaken && !_isClosed && (_isTurnTaken = true);
        }
    }

    /// <summary>In a turn: swaps <paramref name="items"/> (empty) for all there is.</summary>
    public void Take(ref List<NodeInput> items)
    {
        lock (_gate)
        {
            (_items, items) = (items, _items);
            _heldBytes += _bytes;
            _bytes = 0;
            _hasNews = false;
        }

        if (items.Count > 0)
        {
            _space.Release(items.Count);
        }
    }

    /// <summary>Ends a turn. False: there are news again, and the caller has the next one too.</summary>
    /// <param name="heldBytes">What the node still holds of all that it took: that counts as if it was in here.</param>
    /// <param name="mayGoOn">False leaves such news to the node's own thread.</param>
    public bool TryEndTurn(long heldBytes, bool mayGoOn)
    {
        lock (_gate)
        {
            _heldBytes = heldBytes;
            if (_room is not null && _bytes + heldBytes < maxBytes)
            {
                _room.TrySetResult();
                _room = null;
            }

            if (_hasNews && mayGoOn && !_isClosed)
            {
                return false;
            }

            _isTurnTaken = false;
            if (!_hasNews && !_isClosed)
            {
                return true;
            }
        }

        _bell.Ring();
        return true;
    }

    private bool Add(in NodeInput input, bool wake, bool mayWait, out Task? room)
    {
        room = null;
        long bytes = input.Bytes;
        bool fits;
        lock (_gate)
        {
            // What would never fit is taken when nothing else is there.
            fits = !_isClosed && (bytes == 0 || _bytes + _heldBytes == 0 || _bytes + _heldBytes + bytes <= maxBytes);
            if (fits)
            {
                _items.Add(input);
                _bytes += bytes;
                _hasNews = true;
                wake &= !_isTurnTaken;
            }
            else if (!_isClosed && mayWait)
            {
                _room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                room = _room.Task;
            }
        }

        if (!fits)
        {
            _space.Release();
        }
        else if (wake)
        {
            _bell.Ring();
        }

        return fits;
    }
}
