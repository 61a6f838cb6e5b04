namespace SwarmNet.Overlay.Balancing.Sockets;

/// <param name="Address">The backend; on the way back the virtual address.</param>
/// <param name="UsedNanoseconds">When last, by CLOCK_MONOTONIC.</param>
/// <param name="Namespace">Cookie of the client's.</param>
internal readonly record struct FlowValue(Address Address, long UsedNanoseconds, ulong Namespace);
