namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>Kept with a socket: what it asked to be connected to, and what it got. All zeros on one that has only sent datagrams to a virtual address.</summary>
internal readonly record struct Choice(Peer Asked, Peer Chosen);
