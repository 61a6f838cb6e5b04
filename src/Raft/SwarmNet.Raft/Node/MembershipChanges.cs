namespace SwarmNet.Raft;

/// <summary>The change of the membership that is under way at a leader, and who waits for it.</summary>
internal sealed class MembershipChanges(RaftCore core, DiskThread disk)
{
    private PendingProposal? _change;

    public void Propose(MembershipChange[] changes, TaskCompletionSource<ulong> completion)
    {
        if (core.Role == RaftRole.Leader && disk.Full is { } full)
        {
            completion.TrySetException(full);
            return;
        }

        // The one before may have been committed in this very turn.
        Settle();
        switch (core.ProposeMembership(changes, out ulong index, out string? problem))
        {
            case ProposeStatus.Accepted:
                _change = new PendingProposal(index, core.Term, completion);
                break;
            case ProposeStatus.Invalid:
                completion.TrySetException(new RaftMembershipException(problem!));
                break;
            case ProposeStatus refused:
                completion.TrySetException(core.Refusal(refused));
                break;
        }
    }

    // A leader that is removed may not have its last entry on disk when the others have.
    public void Settle()
    {
        if (_change is not { } change)
        {
            return;
        }

        ulong index = core.MembershipIndex;
        if (index >= change.Index && !core.Membership.IsJoint && core.IsCommitted(index, change.Term))
        {
            _change = null;
            Proposer.Succeed(change.Completion, index);
        }
        else if (!core.LeadsIn(change.Term))
        {
            _change = null;
            change.Lose(core.NodeId);
        }
    }

    public void Fail(RaftException lost) => Proposer.Fail(_change?.Completion, lost);
}
