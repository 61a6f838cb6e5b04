namespace SwarmNet.Raft;

/// <summary>Commands in this node's log, and who waits for them.</summary>
internal sealed class Proposals(RaftCore core, DiskThread disk)
{
    // In the order of their indices.
    private readonly Queue<PendingProposal> _pending = new();

    public bool IsIdle => _pending.Count == 0;

    /// <summary><paramref name="term"/> is the only one in which it may be appended; 0 = any.</summary>
    public void Propose(ReadOnlyMemory<byte> command, ulong term, object completion)
    {
        if (term != 0 && !core.LeadsIn(term))
        {
            Proposer.Fail(completion, core.Refusal(ProposeStatus.NotLeader));
        }
        else if (core.Role == RaftRole.Leader && disk.Full is { } full)
        {
            Proposer.Fail(completion, full);
        }
        else if (core.Propose(command, out ulong index) is not ProposeStatus.Accepted and var refused)
        {
            Proposer.Fail(completion, core.Refusal(refused));
        }
        else
        {
            _pending.Enqueue(new PendingProposal(index, core.Term, completion));
        }
    }

    /// <summary>Who waits for an entry that is committed.</summary>
    public object? TakeProposer(in LogEntry entry)
    {
        while (_pending.TryPeek(out PendingProposal proposal) && proposal.Index <= entry.Index)
        {
            _pending.Dequeue();
            if (proposal.Index == entry.Index && proposal.Term == entry.Term)
            {
                return proposal.Completion;
            }

            proposal.Lose(core.NodeId);
        }

        return null;
    }

    /// <summary>Whoever waits hears of it when the leadership is lost, unless what it waits for is committed already: then the state machine gets it soon.</summary>
    public void Settle()
    {
        if (!_pending.TryPeek(out PendingProposal oldest) || core.LeadsIn(oldest.Term))
        {
            return;
        }

        for (int count = _pending.Count; count > 0; count--)
        {
            PendingProposal proposal = _pending.Dequeue();
            if (core.IsCommitted(proposal.Index, proposal.Term))
            {
                _pending.Enqueue(proposal);
            }
            else
            {
                proposal.Lose(core.NodeId);
            }
        }
    }

    public void Fail(RaftException lost)
    {
        while (_pending.TryDequeue(out PendingProposal proposal))
        {
            Proposer.Fail(proposal.Completion, lost);
        }
    }
}
