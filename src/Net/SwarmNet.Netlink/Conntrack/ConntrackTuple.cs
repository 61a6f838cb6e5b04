using System.Net;
using static SwarmNet.Netlink.Conntrack.ConntrackConstants;

namespace SwarmNet.Netlink.Conntrack;

/// <summary>One direction of a flow.</summary>
/// <param name="Protocol">IP protocol number (6 TCP, 17 UDP, 1 ICMP).</param>
/// <param name="Source">Source address.</param>
/// <param name="Destination">Destination address.</param>
/// <param name="SourcePort">Source port; for ICMP the echo identifier.</param>
/// <param name="DestinationPort">Destination port; for ICMP type (high byte) and code.</param>
public readonly record struct ConntrackTuple(byte Protocol, IPAddress Source, IPAddress Destination, ushort SourcePort, ushort DestinationPort)
{
    internal bool IsIcmp => Protocol is IPPROTO_ICMP or IPPROTO_ICMPV6;

    /// <summary>What answers look like when nothing is translated.</summary>
    public ConntrackTuple Reverse()
    {
        if (!IsIcmp)
        {
            return new ConntrackTuple(Protocol, Destination, Source, DestinationPort, SourcePort);
        }

        // Requests and their replies: echo, timestamp, information, address mask; of ICMPv6 echo and node information.
        int type = (DestinationPort >> 8) switch
        {
            8 => 0,
            0 => 8,
            int request and (13 or 15 or 17 or 128 or 139) => request + 1,
            int reply and (14 or 16 or 18 or 129 or 140) => reply - 1,
            int other => other,
        };
        return new ConntrackTuple(Protocol, Destination, Source, SourcePort, (ushort)((type << 8) | (DestinationPort & 0xff)));
    }
}
