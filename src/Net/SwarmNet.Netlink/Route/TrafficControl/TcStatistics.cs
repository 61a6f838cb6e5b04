using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>What passed a queueing discipline, a class or an action, and what waits there (<c>linux/gen_stats.h</c>).</summary>
/// <param name="Bytes">Bytes sent.</param>
/// <param name="Packets">Packets sent.</param>
/// <param name="Drops">Packets dropped.</param>
/// <param name="Overlimits">How often the rate held a packet back.</param>
/// <param name="Requeues">How often the link gave a packet back.</param>
/// <param name="BacklogPackets">Packets that wait now.</param>
/// <param name="BacklogBytes">Bytes that wait now.</param>
public readonly record struct TcStatistics(ulong Bytes, ulong Packets, uint Drops, uint Overlimits, uint Requeues, uint BacklogPackets, uint BacklogBytes)
{
    internal static TcStatistics Read(NetlinkAttributeReader attributes)
    {
        ulong bytes = 0;
        ulong packets = 0;
        gnet_stats_queue queue = default;
        ushort previous = 0;
        while (attributes.TryRead(out NetlinkAttribute attribute))
        {
            switch (attribute.Type)
            {
                case TCA_STATS_BASIC when attribute.Value.Length >= 12: // struct gnet_stats_basic: u64 bytes, u32 packets
                    bytes = attribute.UInt64;
                    packets = MemoryMarshal.Read<uint>(attribute.Value[8..]);
                    break;
                case TCA_STATS_PKT64 when previous == TCA_STATS_BASIC: // the hardware's counters are followed by one, too
                    packets = attribute.UInt64;
                    break;
                case TCA_STATS_QUEUE:
                    attribute.TryRead(out queue);
                    break;
            }

            previous = attribute.Value.IsEmpty ? previous : attribute.Type; // padding is empty
        }

        return new TcStatistics(bytes, packets, queue.drops, queue.overlimits, queue.requeues, queue.qlen, queue.backlog);
    }
}
