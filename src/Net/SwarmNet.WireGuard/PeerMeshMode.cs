namespace SwarmNet.WireGuard;

/// <summary>
/// What a host does with the traffic of its <see cref="PeerMeshOptions.Ports"/>. Hosts in adjacent modes understand each other, so a mesh
/// is turned on or off without an outage when all hosts finish one step before any takes the next.
/// </summary>
public enum PeerMeshMode
{
    /// <summary>It sends clear text, and accepts both clear text and the tunnel.</summary>
    Accept,

    /// <summary>It sends through the tunnel, and accepts both.</summary>
    Send,

    /// <summary>It sends and accepts only through the tunnel.</summary>
    Strict,
}
