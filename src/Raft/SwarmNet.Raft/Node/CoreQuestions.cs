namespace SwarmNet.Raft;

/// <summary>What several parts of a node ask its core.</summary>
internal static class CoreQuestions
{
    public static bool LeadsIn(this RaftCore core, ulong term) => term == core.Term && core.Role == RaftRole.Leader;

    public static bool IsCommitted(this RaftCore core, ulong index, ulong term) =>
        index <= core.CommitIndex && core.TryGetTerm(index, out ulong there) && there == term;

    /// <summary>What to tell who has asked for something that the core did not take.</summary>
    public static RaftException Refusal(this RaftCore core, ProposeStatus status) => status switch
    {
        ProposeStatus.TooMuchUncommitted => new RaftBusyException(
            $"Raft node {core.NodeId:x} has too many proposals that wait for a majority; nothing was appended, propose again shortly."),
        ProposeStatus.Transferring => new RaftBusyException(
            $"Raft node {core.NodeId:x} is handing its leadership over; nothing was appended, propose again shortly."),
        ProposeStatus.MembershipPending => new RaftBusyException(
            $"Another change of the membership is under way ({core.Membership}), or the leader is new; nothing was changed, try again shortly."),
        _ => new RaftNotLeaderException(core.NodeId, core.Role == RaftRole.Leader ? 0 : core.LeaderId),
    };
}
