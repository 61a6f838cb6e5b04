namespace SwarmNet.Raft;

/// <summary>What a <see cref="NodeInput"/> asks for.</summary>
internal enum NodeInputKind : byte
{
    Message,
    Proposal,
    Read,
    MembershipChange,
    Transfer,
    Progress,
    PeerUnreachable,
    Snapshot,
    DataKey,
    OlderKeys,
    DropOlderKeys,
}
