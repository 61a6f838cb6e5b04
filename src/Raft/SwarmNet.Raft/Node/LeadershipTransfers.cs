namespace SwarmNet.Raft;

/// <summary>Hands the leadership over: when somebody asks for it, and when the disk is full.</summary>
internal sealed class LeadershipTransfers(RaftCore core, DiskThread disk, int electionTicks)
{
    private (ulong NodeId, ulong Term, long Deadline, TaskCompletionSource<ulong> Completion)? _asked;
    private long _ticks;

    public void Begin(ulong nodeId, TaskCompletionSource<ulong> completion)
    {
        if (core.Role != RaftRole.Leader)
        {
            completion.TrySetException(core.Refusal(ProposeStatus.NotLeader));
        }
        else if (_asked is not null)
        {
            completion.TrySetException(core.Refusal(ProposeStatus.Transferring));
        }
        else if (!core.TryTransferLeadership(nodeId))
        {
            completion.TrySetException(new RaftMembershipException(
                nodeId == core.NodeId ? $"Node {nodeId:x} leads already; name another voter." : $"Node {nodeId:x} has no vote; name a voter ({core.Membership})."));
        }
        else
        {
            // The core gives up after one timeout.
            _asked = (nodeId, core.Term, _ticks + electionTicks + 1, completion);
        }
    }

    public void Tick()
    {
        _ticks++;
        if (_asked is { } transfer && core.LeadsIn(transfer.Term) && _ticks > transfer.Deadline)
        {
            _asked = null;
            transfer.Completion.TrySetException(new RaftUnavailableException(
                $"Node {transfer.NodeId:x} did not take the leadership over within {electionTicks} ticks; node {core.NodeId:x} still leads."));
        }

        if (core.Role == RaftRole.Leader && disk.Full is not null && _ticks % electionTicks == 0)
        {
            LeaveFullDisk();
        }
    }

    public void Settle()
    {
        if (_asked is { } transfer && !core.LeadsIn(transfer.Term))
        {
            _asked = null;
            transfer.Completion.TrySetResult(transfer.NodeId);
        }
    }

    public void Fail(RaftException lost) => _asked?.Completion.TrySetException(lost);

    // A leader that cannot write is of no use where another one can.
    private void LeaveFullDisk()
    {
        List<RaftPeerProgress> progress = [];
        core.CopyProgress(progress);
        progress.RemoveAll(peer => peer is not { IsActive: true, IsLearner: false } || peer.NodeId == core.NodeId);
        if (progress.Count > 0)
        {
            core.TryTransferLeadership(progress.MaxBy(peer => peer.MatchIndex).NodeId);
        }
    }
}
