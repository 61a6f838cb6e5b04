using System.Threading.Tasks.Sources;

namespace SwarmNet.Raft;

/// <summary>
/// One call of <c>ProposeAsync</c>, and the source of its ValueTask. It is used again only after a success: after a failure or a
/// cancellation the node may still hold it.
/// </summary>
internal sealed class ProposalTicket<TResult>(ClusterProposals<TResult> owner) : IProposer, IValueTaskSource<TResult>
{
    private ManualResetValueTaskSourceCore<TResult> _source = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _registration;
    private TResult _result = default!;
    private volatile bool _isApplied;
    private bool _isSettled;

    public byte[] Entry { get; set; } = [];

    public CancellationToken CancellationToken { get; private set; }

    public bool IsApplied => _isApplied;

    public ValueTask<TResult> Begin(CancellationToken cancellationToken)
    {
        CancellationToken = cancellationToken;
        _registration = cancellationToken.UnsafeRegister(
            static (self, token) => ((ProposalTicket<TResult>)self!).Fail(new TaskCanceledException(null, null, token)), this);
        return new ValueTask<TResult>(this, _source.Version);
    }

    /// <summary>Keeps what the state machine returned.</summary>
    public void Set(TResult result)
    {
        _result = result;
        _isApplied = true;
    }

    public void Applied()
    {
        if (TrySettle())
        {
            _source.SetResult(_result);
        }
    }

    public void Failed(Exception reason)
    {
        if (reason is RaftNotLeaderException or RaftBusyException)
        {
            // Nothing was appended, so the next leader may have it.
            _ = Task.Run(() => owner.RelayAsync(this), CancellationToken.None);
        }
        else
        {
            Fail(reason);
        }
    }

    public void Fail(Exception reason)
    {
        if (TrySettle())
        {
            _source.SetException(reason);
        }
    }

    public TResult GetResult(short token)
    {
        if (_source.GetStatus(token) == ValueTaskSourceStatus.Pending)
        {
            // Synchronous callers may block on the ValueTask, as on one that wraps a task.
            return new ValueTask<TResult>(this, token).AsTask().GetAwaiter().GetResult();
        }

        TResult result = _source.GetResult(token);
        _source.Reset();
        (_result, _isApplied, _isSettled, Entry, CancellationToken) = (default!, false, false, [], default);
        owner.Return(this);
        return result;
    }

    public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    private bool TrySettle()
    {
        if (Interlocked.Exchange(ref _isSettled, true))
        {
            return false;
        }

        // Waits for a cancellation that runs just now, which must not meet the ticket's next use.
        _registration.Dispose();
        owner.Forget(this);
        return true;
    }
}
