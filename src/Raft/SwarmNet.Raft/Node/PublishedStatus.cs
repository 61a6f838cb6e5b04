namespace SwarmNet.Raft;

/// <summary>A node's status for other threads. The indices move with every write, so they become an object only when they are read.</summary>
internal sealed class PublishedStatus(RaftStatus first)
{
    private readonly Lock _gate = new();
    private volatile RaftStatus _status = first;
    private ulong _commitIndex = first.CommitIndex;
    private ulong _appliedIndex = first.AppliedIndex;

    /// <summary>Current but for its indices; allocates nothing.</summary>
    public RaftStatus Coarse => _status;

    public RaftStatus Current
    {
        get
        {
            lock (_gate)
            {
                return _status.CommitIndex == _commitIndex && _status.AppliedIndex == _appliedIndex
                    ? _status
                    : _status = _status with { CommitIndex = _commitIndex, AppliedIndex = _appliedIndex };
            }
        }
    }

    public void Set(RaftStatus status)
    {
        lock (_gate)
        {
            (_status, _commitIndex, _appliedIndex) = (status, status.CommitIndex, status.AppliedIndex);
        }
    }

    public void Advance(ulong commitIndex, ulong appliedIndex)
    {
        lock (_gate)
        {
            (_commitIndex, _appliedIndex) = (commitIndex, appliedIndex);
        }
    }
}
