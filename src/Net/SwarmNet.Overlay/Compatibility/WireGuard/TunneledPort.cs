using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Overlay.WireGuard;

/// <inheritdoc cref="SwarmNet.WireGuard.TunneledPort"/>
[Obsolete(PeerMesh.Moved)]
public sealed record TunneledPort(ProtocolType Protocol, ushort Port, IPAddress Local, IPAddress Announced);
