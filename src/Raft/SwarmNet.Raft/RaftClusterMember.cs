namespace SwarmNet.Raft;

/// <summary>A member of a <see cref="RaftCluster"/>.</summary>
/// <param name="Address">Its <see cref="RaftClusterOptions.Address"/>; empty while this member has not applied the entry that says it.</param>
/// <param name="NodeId">Its id, drawn when its folder was begun.</param>
/// <param name="IsVoter">False while it catches up, and for a permanent learner.</param>
public sealed record RaftClusterMember(string Address, ulong NodeId, bool IsVoter);
