namespace SwarmNet.Netlink.Route;

/// <summary>A group that keeps flows on their next hop when its members change: flows hash to buckets, and idle buckets move.</summary>
/// <param name="Buckets">How many; it cannot be changed.</param>
/// <param name="IdleCentiseconds">After how long without a packet a bucket may move.</param>
/// <param name="UnbalancedCentiseconds">After how long out of balance busy ones move, too; 0 = never.</param>
public readonly record struct NextHopResilience(ushort Buckets, uint IdleCentiseconds = 12_000, uint UnbalancedCentiseconds = 0);
