using System.Net;

namespace SwarmNet.WireGuard;

/// <summary>How a <see cref="PeerMesh"/> reaches one peer.</summary>
/// <param name="Number">The peer's <see cref="PeerMeshMember.Number"/>.</param>
/// <param name="IsUp">Whether its host answers in the tunnel; null for a peer of a large mesh that is not probed.</param>
/// <param name="Endpoint">Where packets for it go on a direct path; otherwise null.</param>
/// <param name="Relay">The number of the member that relays for it; null on a direct path.</param>
/// <param name="RoundTrip">Of the last probe that it answered.</param>
/// <param name="LastHandshake">Null before the first one.</param>
/// <param name="Mtu">The largest packet that takes this path unfragmented, in bytes.</param>
public sealed record PeerPath(
    ushort Number, bool? IsUp, IPEndPoint? Endpoint, ushort? Relay, TimeSpan? RoundTrip, DateTimeOffset? LastHandshake, int Mtu);
