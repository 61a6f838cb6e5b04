namespace SwarmNet.Features.Bench.Load;

/// <summary>What the kernel knows about the sending side of TCP connections.</summary>
/// <param name="Segments">Segments with data, retransmissions included.</param>
/// <param name="Retransmissions">Segments that were sent again.</param>
/// <param name="Mtu">The path MTU.</param>
internal sealed record TcpCounters(long Segments, long Retransmissions, int Mtu);
