using SwarmNet.Linux;

namespace SwarmNet.Overlay.WireGuard;

/// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions"/>
[Obsolete(PeerMesh.Moved)]
public sealed record PeerMeshOptions
{
    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.DefaultLinkName"/>
    public const string DefaultLinkName = "swarm_wg";

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.DefaultPort"/>
    public const ushort DefaultPort = 7945;

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.Namespace"/>
    public NetworkNamespace? Namespace { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.LinkName"/>
    public string LinkName { get; init; } = DefaultLinkName;

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.Port"/>
    public ushort Port { get; init; } = DefaultPort;

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.UnderlayMtu"/>
    public int UnderlayMtu { get; init; } = 1500;

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.Ports"/>
    public required IReadOnlyList<TunneledPort> Ports { get; init; }

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.DirectMtu"/>
    public int DirectMtu => UnderlayMtu - 80;

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshOptions.RelayedMtu"/>
    public int RelayedMtu => (DirectMtu - 60) / 16 * 16;
}
