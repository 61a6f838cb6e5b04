namespace SwarmNet.Raft;

/// <summary>A proposal in the log that somebody waits for.</summary>
internal readonly record struct PendingProposal(ulong Index, ulong Term, object Completion)
{
    public void Lose(ulong nodeId) => Proposer.Fail(Completion, new RaftProposalLostException(
        $"Raft node {nodeId:x} lost its leadership while entry {Index} was on its way; read the state before retrying."));
}
