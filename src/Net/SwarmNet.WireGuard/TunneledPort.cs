using System.Net;
using System.Net.Sockets;

namespace SwarmNet.WireGuard;

/// <summary>A port whose traffic a <see cref="PeerMesh"/> carries. All that the host sends to this port takes the tunnel.</summary>
/// <param name="Protocol">TCP or UDP. Any other protocol is only admitted in the tunnel, and not routed there.</param>
/// <param name="Port">The port, which is the same on all hosts; 0 for other protocols.</param>
/// <param name="Local">The address of this host at which the service sends and receives.</param>
/// <param name="Announced">
/// The one of this host's <see cref="PeerMeshMember.Addresses"/> at which peers know the service. Where it differs from
/// <paramref name="Local"/>, the mesh translates between them as 1:1 NAT does.
/// </param>
public sealed record TunneledPort(ProtocolType Protocol, ushort Port, IPAddress Local, IPAddress Announced);
