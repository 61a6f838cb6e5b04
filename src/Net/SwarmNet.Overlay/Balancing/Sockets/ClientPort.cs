using System.Net;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>An endpoint by which a client of a <see cref="SocketBalancer"/> reaches VIPs.</summary>
/// <param name="Network">The network to which the client is attached.</param>
/// <param name="Address">The client's IPv4 address there.</param>
public readonly record struct ClientPort(OverlayNetwork Network, IPAddress Address);
