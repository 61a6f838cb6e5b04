namespace SwarmNet.Raft;

/// <summary>A proposal in the log that somebody waits for.</summary>
internal readonly record struct PendingProposal(ulong Index, ulong Term, TaskCompletionSource<ulong> Completion)
{
    public void Lose(ulong nodeId) => Completion.TrySetException(new RaftProposalLostException(
        $"Raft node {nodeId:x} lost its leadership while entry {Index} was on its way; read the state before retrying."));
}
