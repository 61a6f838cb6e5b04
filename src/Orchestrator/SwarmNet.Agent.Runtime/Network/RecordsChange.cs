using System.Net;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Agent.Network;

/// <summary>What one <see cref="NetworkRecords.Update"/> has changed.</summary>
/// <param name="IsWhole">It was the first: all has come, and whoever was told something before is to be told all.</param>
internal sealed record RecordsChange(bool IsWhole)
{
    /// <summary>Whether nothing was said that was not known.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Those that have names now. This node's that do not serve yet are among them, as disabled.</summary>
    public List<NetworkEndpoint> Come { get; } = [];

    /// <summary>Likewise; one that has changed is in both.</summary>
    public List<NetworkEndpoint> Gone { get; } = [];

    /// <summary>What has joined <see cref="NetworkRecords.Endpoints"/>.</summary>
    public List<NetworkEndpoint> AddedEndpoints { get; } = [];

    /// <summary>What has left them; one that has changed is in both.</summary>
    public List<NetworkEndpoint> RemovedEndpoints { get; } = [];

    /// <summary>What has joined <see cref="NetworkRecords.Peers"/>.</summary>
    public List<PeerEntry> AddedEntries { get; } = [];

    /// <summary>What has left them; one that has changed is in both.</summary>
    public List<PeerEntry> RemovedEntries { get; } = [];

    /// <summary>Those whose service has come, gone or may be another.</summary>
    public HashSet<IPAddress> VirtualAddresses { get; } = [];

    public List<OverlayPeer> AddedPeers { get; } = [];

    public List<OverlayPeer> RemovedPeers { get; } = [];

    /// <summary>Whether a host has its first peer, or has lost its last.</summary>
    public bool HasOtherTunnelEnds { get; set; }

    /// <summary>Whether <see cref="NetworkRecords.PathMtus"/> differs.</summary>
    public bool HasOtherPathMtus { get; set; }
}
