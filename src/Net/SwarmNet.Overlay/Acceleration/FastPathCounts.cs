namespace SwarmNet.Overlay.Acceleration;

/// <summary>The tunnel packets of a network that took the fast path. Segments that are still one buffer count as one packet.</summary>
/// <param name="Sent">Packets to other hosts.</param>
/// <param name="Received">Packets from other hosts.</param>
public readonly record struct FastPathCounts(ulong Sent, ulong Received);
