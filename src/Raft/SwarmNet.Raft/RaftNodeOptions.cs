using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Raft;

/// <summary>How a <see cref="RaftNode"/> runs.</summary>
public sealed record RaftNodeOptions : RaftOptions
{
    /// <summary>The defaults.</summary>
    public RaftNodeOptions()
    {
    }

    [SetsRequiredMembers]
    internal RaftNodeOptions(RaftOptions common, MemberIdentity member)
        : base(common) => (NodeId, Member) = (member.NodeId, member);

    /// <summary>This node's id in its cluster; not 0, and the same at every start.</summary>
    public required ulong NodeId { get; init; }

    /// <summary>
    /// Whether a folder without state starts a new cluster with <see cref="Voters"/>. Without this and <see cref="Join"/> such a folder is
    /// refused. No effect on a folder with state.
    /// </summary>
    public bool Bootstrap { get; init; }

    /// <summary>
    /// Whether a folder without state waits for a cluster to take the node in: a leader adds it with <see cref="RaftNode.ChangeMembershipAsync"/>.
    /// The id must be new to the cluster: a node that lost its folder comes back under another id. No effect on a folder with state.
    /// </summary>
    public bool Join { get; init; }

    /// <summary>The voters of a new cluster, the same at each of them; empty (default) = this node alone.</summary>
    public IReadOnlyList<ulong> Voters { get; init; } = [];

    /// <summary>Where messages to other nodes go; null = nowhere (enough for a single voter).</summary>
    public IRaftTransport? Transport { get; init; }

    /// <summary>Seed of the randomised election timeout; null = a random one.</summary>
    public int? Seed { get; init; }

    /// <summary>In a <see cref="RaftCluster"/>: its identity, which a forced recovery saves before it changes the log.</summary>
    internal MemberIdentity? Member { get; }

    /// <summary>The ID in the headers of its files.</summary>
    internal ulong OwnerId => Member?.OwnerId ?? NodeId;
}
