namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// The unicast IP packets that the networks of a <see cref="FastPath"/> have sent to and received from other hosts. Segments that are
/// still one buffer count as one packet.
/// </summary>
/// <param name="Fast">Those that took the fast path.</param>
/// <param name="Misses">Those that took the kernel's path, for every reason.</param>
public sealed record FastPathStatistics(ulong Fast, IReadOnlyDictionary<FastPathMiss, ulong> Misses);
