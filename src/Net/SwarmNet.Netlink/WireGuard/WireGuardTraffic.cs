namespace SwarmNet.Netlink.WireGuard;

/// <summary>What went between a device and a peer.</summary>
/// <param name="LastHandshake">Null = none yet.</param>
/// <param name="ReceivedBytes">Bytes of WireGuard's messages from it.</param>
/// <param name="SentBytes">Bytes of those to it.</param>
public readonly record struct WireGuardTraffic(DateTimeOffset? LastHandshake, ulong ReceivedBytes, ulong SentBytes);
