using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Floating.Core;

/// <summary>The packet that makes all neighbours send an address's traffic to another Ethernet address.</summary>
/// <param name="EtherType">Its protocol.</param>
/// <param name="Destination">The Ethernet address that it goes to.</param>
/// <param name="Packet">What follows the Ethernet header.</param>
internal sealed record Announcement(ushort EtherType, byte[] Destination, byte[] Packet)
{
    private const byte Icmp6 = 58;

    /// <summary>An ARP announcement (RFC 5227, 2.3), or an unsolicited neighbour advertisement (RFC 4861, 7.2.6).</summary>
    public static Announcement Of(IPAddress address, MacAddress own)
    {
        var (ip, mac) = (address.GetAddressBytes(), new byte[MacAddress.Length]);
        own.WriteTo(mac);
        if (address.AddressFamily == AddressFamily.InterNetwork)
        {
            return new(0x0806, [255, 255, 255, 255, 255, 255], [0, 1, 8, 0, 6, 4, 0, 1, .. mac, .. ip, 0, 0, 0, 0, 0, 0, .. ip]);
        }

        // Type 136 with the flag Override, and the option Target Link-Layer Address.
        byte[] message = [136, 0, 0, 0, 0x20, 0, 0, 0, .. ip, 2, 1, .. mac];
        byte[] ends = [.. ip, .. IPAddress.Parse("ff02::1").GetAddressBytes()];
        var sum = ends.Concat(message).Chunk(2).Sum(pair => (pair[0] << 8) | pair[1]) + message.Length + Icmp6;
        sum = (sum & 0xffff) + (sum >> 16);
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(2), (ushort)~(sum + (sum >> 16)));
        return new(0x86dd, [0x33, 0x33, 0, 0, 0, 1], [0x60, 0, 0, 0, 0, (byte)message.Length, Icmp6, 255, .. ends, .. message]);
    }
}
