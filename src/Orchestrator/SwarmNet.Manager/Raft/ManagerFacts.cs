using SwarmNet.Protocol;

namespace SwarmNet.Manager.Raft;

/// <summary>What a running manager knows about itself. A removed member is told nothing, so its own log may be out of date.</summary>
/// <param name="RaftId">Its ID in Raft.</param>
/// <param name="IsMember">Whether it leads, or its own log has it as a voter at its present address.</param>
/// <param name="HasLeader">Whether it knows a leader.</param>
/// <param name="HasFailed">Whether its log cannot go on.</param>
/// <param name="HasLostEntries">Whether it has failed because it lacks entries that it acknowledged, as a restored folder does.</param>
public readonly record struct ManagerFacts(ulong RaftId, bool IsMember, bool HasLeader, bool HasFailed, bool HasLostEntries = false)
{
    /// <summary>Whether the leader wants a manager on this node but does not list this one, as after a demotion and a promotion.</summary>
    /// <param name="node">This node as the leader has it.</param>
    public bool IsUnlisted(Node? node) =>
        node is { Role: NodeRole.Manager, Spec.DesiredRole: NodeRole.Manager } && node.ManagerStatus?.RaftId != RaftId;
}
