using System.Runtime.InteropServices;

namespace SwarmNet.Netlink.Route;

/// <summary>What a link has counted since it was made: the beginning of <c>struct rtnl_link_stats64</c>, <c>linux/if_link.h</c>.</summary>
/// <param name="ReceivedPackets">Good packets received.</param>
/// <param name="SentPackets">Packets sent.</param>
/// <param name="ReceivedBytes">Bytes of those received, with their link-layer headers.</param>
/// <param name="SentBytes">Bytes of those sent.</param>
/// <param name="ReceiveErrors">Bad packets received.</param>
/// <param name="SendErrors">Failures to send.</param>
/// <param name="ReceiveDrops">Packets received and not handled, for lack of room or of a protocol.</param>
/// <param name="SendDrops">Packets dropped on their way out.</param>
/// <param name="ReceivedMulticast">Multicast packets received.</param>
/// <param name="Collisions">Collisions while sending.</param>
[StructLayout(LayoutKind.Sequential)]
public readonly record struct LinkStatistics(
    ulong ReceivedPackets,
    ulong SentPackets,
    ulong ReceivedBytes,
    ulong SentBytes,
    ulong ReceiveErrors,
    ulong SendErrors,
    ulong ReceiveDrops,
    ulong SendDrops,
    ulong ReceivedMulticast,
    ulong Collisions);
