using SwarmNet.Netlink;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard;

/// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshPlan"/>
[Obsolete(PeerMesh.Moved)]
public sealed record PeerMeshPlan
{
    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshPlan.Number"/>
    public required ushort Number { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshPlan.PrivateKey"/>
    public required WireGuardSecret PrivateKey { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshPlan.NextPrivateKey"/>
    public WireGuardSecret? NextPrivateKey { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshPlan.Members"/>
    public required ValueList<PeerMeshMember> Members { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshPlan.Mode"/>
    public PeerMeshMode Mode { get; init; } = PeerMeshMode.Strict;
}
