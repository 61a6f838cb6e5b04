using System.Buffers.Binary;
using System.Net;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Four bytes of a packet that a <see cref="U32Filter"/> compares. They mean an address or a port only with the right <see cref="TcFilter.Protocol"/>.</summary>
/// <param name="OffsetBytes">From the start of the IP header, a multiple of 4.</param>
/// <param name="Value">The bytes as a big-endian number.</param>
/// <param name="Mask">The bits that count.</param>
public readonly record struct U32Key(int OffsetBytes, uint Value, uint Mask)
{
    /// <summary>The source is in a network: one key for IPv4, up to four for IPv6.</summary>
    public static ValueList<U32Key> Source(IPNetwork network) => Of(network, ipv4Offset: 12, ipv6Offset: 8);

    /// <summary>The destination is in a network: one key for IPv4, up to four for IPv6.</summary>
    public static ValueList<U32Key> Destination(IPNetwork network) => Of(network, ipv4Offset: 16, ipv6Offset: 24);

    /// <summary>The protocol of an IPv4 packet: 6 TCP, 17 UDP.</summary>
    public static U32Key Ipv4Protocol(byte protocol) => new(8, (uint)protocol << 16, 0x00ff0000);

    /// <summary>The source port behind an IPv4 header without options.</summary>
    public static U32Key Ipv4SourcePort(ushort port) => new(20, (uint)port << 16, 0xffff0000);

    /// <summary>The destination port behind an IPv4 header without options.</summary>
    public static U32Key Ipv4DestinationPort(ushort port) => new(20, port, 0x0000ffff);

    private static ValueList<U32Key> Of(IPNetwork network, int ipv4Offset, int ipv6Offset)
    {
        byte[] address = network.BaseAddress.GetAddressBytes();
        int offset = address.Length == 4 ? ipv4Offset : ipv6Offset;
        var keys = new U32Key[(network.PrefixLength + 31) / 32];
        for (int i = 0; i < keys.Length; i++)
        {
            uint mask = uint.MaxValue << (32 - Math.Min(network.PrefixLength - (32 * i), 32));
            keys[i] = new U32Key(offset + (4 * i), BinaryPrimitives.ReadUInt32BigEndian(address.AsSpan(4 * i)), mask);
        }

        return new ValueList<U32Key>(keys);
    }
}
