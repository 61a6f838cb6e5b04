using SwarmNet.Protocol;

namespace SwarmNet.Manager.Raft;

/// <summary>What a node knows about its role at one moment.</summary>
/// <param name="Certificate">The role in the certificate that it uses.</param>
/// <param name="HasState">Whether any of a manager's files may be on its disk.</param>
/// <param name="Manager">Its running manager; null when none runs.</param>
/// <param name="Node">Its object in the last session message, which may be out of date; null before the first one.</param>
/// <param name="HasSession">Whether its agent has a session, which shows that the swarm has a leader.</param>
public readonly record struct RoleFacts(NodeRole Certificate, bool HasState, ManagerFacts? Manager, Node? Node, bool HasSession);
