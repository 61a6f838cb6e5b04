using System.Net;
using SwarmNet.Netlink;
using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard;

/// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember"/>
[Obsolete(PeerMesh.Moved)]
public sealed record PeerMeshMember
{
    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.MaxRelays"/>
    public const int MaxRelays = 4;

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.Number"/>
    public required ushort Number { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.Key"/>
    public required WireGuardKey Key { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.NextKey"/>
    public WireGuardKey? NextKey { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.Addresses"/>
    public ValueList<IPAddress> Addresses { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.Endpoints"/>
    public ValueList<IPEndPoint> Endpoints { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.LanEndpoint"/>
    public IPEndPoint? LanEndpoint { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.IsBehindNat"/>
    public bool IsBehindNat { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMember.RelaySlot"/>
    public int RelaySlot { get; init; }
}
