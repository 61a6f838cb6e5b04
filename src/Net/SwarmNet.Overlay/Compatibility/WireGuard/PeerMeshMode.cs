namespace SwarmNet.Overlay.WireGuard;

/// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMode"/>
[Obsolete(PeerMesh.Moved)]
public enum PeerMeshMode
{
    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMode.Accept"/>
    Accept,

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMode.Send"/>
    Send,

    /// <inheritdoc cref="SwarmNet.WireGuard.PeerMeshMode.Strict"/>
    Strict,
}
