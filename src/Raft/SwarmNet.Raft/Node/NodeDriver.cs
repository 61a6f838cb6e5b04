using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Raft;

/// <summary>
/// Gives a node its turns, and its end. Waking a thread costs more than a turn, so the thread that brings news takes the turn itself where it can: a
/// proposer's, a connection's, the disk's. The node's own thread takes the rest: ticks, and all that comes while the node is busy.
/// </summary>
internal sealed class NodeDriver(RaftNodeOptions options, NodeInbox inbox, NodeState state, NodeFolder folder)
{
    // After a stop of the process time goes on where it was: what waits in the queue may be a leader's heartbeat.
    private const int MaxTicksAtOnce = 2;

    // A thread that is not the node's has other things to do.
    private const int MaxGuestTurns = 3;

    // An only member ticks more slowly after two ticks without work. The second is sure to publish the last applied index.
    private const int IdleTicks = 2;
    private const int IdleSlowdown = 30;

    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PoolBacklog _backlog = new();
    private int _dueTicks;

    private Exception? _fault;

    // Of who has the turn.
    private List<NodeInput> _inputs = [];
    private int _idleTicks;
    private ITimer? _timer;

    /// <summary>Ends when the inbox is closed and the folder too; faults when the node had to stop.</summary>
    public Task Completion => _completion.Task;

    public Exception? Fault => Volatile.Read(ref _fault);

    public void Start()
    {
        _timer = options.TimeProvider.CreateTimer(
            static self => ((NodeDriver)self!).OnTimer(), this, options.TickInterval, options.TickInterval);
        state.Start();
        inbox.WakeUp();
        new Thread(Run) { IsBackground = true, Name = $"raft-{options.NodeId:x}" }.Start();
    }

    /// <summary>Takes the turn, if it is free; false: it was not. With <paramref name="mayWrite"/> the disk is not told of its jobs.</summary>
    public bool Work(bool mayWrite)
    {
        if (!inbox.TryBeginTurn())
        {
            return false;
        }

        TakeTurns(MaxGuestTurns, mayWrite);
        return true;
    }

    /// <summary>The turn is given back for the write: heartbeats and votes go on, however long that takes.</summary>
    public void WorkAndWrite()
    {
        if (Work(mayWrite: true) && state.Disk.TryWriteHere())
        {
            Work(mayWrite: false);
        }
    }

    /// <summary>Stops the node, from any thread, and makes <see cref="Completion"/> fault.</summary>
    public void Fail(Exception fault)
    {
        Interlocked.CompareExchange(ref _fault, fault, null);
        inbox.Close();
    }

    private void Run()
    {
        RaftTelemetry.Nodes[state] = true;
        while (inbox.WaitForTurn())
        {
            TakeTurns(long.MaxValue, mayWrite: false);
        }

        RaftTelemetry.Nodes.TryRemove(state, out _);
        _timer?.Dispose();
        Stop();
    }

    private void TakeTurns(long most, bool mayWrite)
    {
        long heldBytes = 0;
        do
        {
            try
            {
                inbox.Take(ref _inputs);
                bool hadInput = _inputs.Count > 0;
                int ticks = Math.Min(Interlocked.Exchange(ref _dueTicks, 0), MaxTicksAtOnce);
                heldBytes = state.Turn(_inputs, ticks, _backlog.IsLate);
                Pace(isIdle: !hadInput && state.IsIdleAlone, hasTicked: ticks > 0);
                if (!mayWrite)
                {
                    state.Disk.Flush();
                }
            }
            catch (Exception exception)
            {
                Fail(exception);
            }
        }
        while (!inbox.TryEndTurn(heldBytes, mayGoOn: --most > 0));
    }

    private void Pace(bool isIdle, bool hasTicked)
    {
        bool wasSlow = _idleTicks == IdleTicks;
        if (!isIdle)
        {
            _idleTicks = 0;
        }
        else if (hasTicked && !wasSlow)
        {
            _idleTicks++;
        }

        if (wasSlow != (_idleTicks == IdleTicks))
        {
            TimeSpan period = wasSlow ? options.TickInterval : options.TickInterval * IdleSlowdown;
            _timer?.Change(period, period);
        }
    }

    private void OnTimer()
    {
        if (options.TimeProvider == TimeProvider.System)
        {
            _backlog.Probe();
        }

        Interlocked.Increment(ref _dueTicks);
        inbox.WakeUp();
    }

    private void Stop()
    {
        if (_fault is not null)
        {
            NodeLog.Fault(options.Logger ?? NullLogger.Instance, options.NodeId, _fault);
        }

        RaftProposalLostException lost = _fault is null
            ? new RaftProposalLostException($"Raft node {options.NodeId:x} was closed; whether what was asked came about is unknown.")
            : new RaftProposalLostException($"Raft node {options.NodeId:x} stopped: {_fault.Message}", _fault);
        state.Stop(lost);

        // Those that were taken but not worked on, and those that came after.
        FailInputs(lost);
        inbox.Take(ref _inputs);
        FailInputs(lost);
        folder.Dispose();
        _ = _fault is null ? _completion.TrySetResult() : _completion.TrySetException(_fault);
    }

    private void FailInputs(RaftProposalLostException lost)
    {
        foreach (NodeInput input in _inputs)
        {
            Proposer.Fail(input.Completion, lost);
            (input.Completion as TaskCompletionSource<IReadOnlyList<RaftPeerProgress>>)?.TrySetException(lost);
        }

        _inputs.Clear();
    }
}
