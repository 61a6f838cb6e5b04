namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>Where port 53 of an address leads in a namespace; ports as in <see cref="Peer"/>, 0 = to itself.</summary>
internal readonly record struct ResolverValue(Address Server, uint UdpPort, uint TcpPort);
