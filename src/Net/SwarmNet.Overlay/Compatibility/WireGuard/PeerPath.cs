using System.Net;

namespace SwarmNet.Overlay.WireGuard;

/// <inheritdoc cref="SwarmNet.WireGuard.PeerPath"/>
[Obsolete(PeerMesh.Moved)]
public sealed record PeerPath(
    ushort Number, bool? IsUp, IPEndPoint? Endpoint, ushort? Relay, TimeSpan? RoundTrip, DateTimeOffset? LastHandshake, int Mtu);
