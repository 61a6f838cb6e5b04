using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Paths;

/// <summary>
/// An ICMP echo request (RFC 792) for a subnet's gateway address, which every host has on its own bridge. Another host's kernel answers it
/// without any process, and outside every network policy. It can only address an endpoint, so the request comes in the name of one.
/// </summary>
/// <param name="Token">The identifier and the sequence number, which the answer repeats.</param>
/// <param name="Source">An endpoint of this host.</param>
/// <param name="SourceMac">Its Ethernet address.</param>
internal readonly record struct GatewayPing(int Token, IPAddress Source, MacAddress SourceMac)
{
    /// <summary>The length of the IP packet. No TCP packet is so short, and the fast path leaves such ICMP packets to the kernel.</summary>
    public const int PacketLength = 30;

    public const int FrameLength = EthernetLength + PacketLength;
    public const int TokenOffset = 4;

    private const int EthernetLength = 14, IPv4Length = 20;
    private const byte VersionAndLength = 0x45, TimeToLive = 64, EchoRequest = 8;
    private const ushort IPv4Type = 0x0800;

    public void Write(Span<byte> frame, IPAddress gateway)
    {
        frame.Clear();
        gateway.ToMac().WriteTo(frame);
        SourceMac.WriteTo(frame[6..]);
        BinaryPrimitives.WriteUInt16BigEndian(frame[12..], IPv4Type);

        Span<byte> ip = frame.Slice(EthernetLength, IPv4Length);
        (ip[0], ip[3], ip[8], ip[9]) = (VersionAndLength, PacketLength, TimeToLive, (byte)ProtocolType.Icmp);
        Source.TryWriteBytes(ip[12..], out _);
        gateway.TryWriteBytes(ip[16..], out _);
        WriteChecksum(ip, at: 10);

        Span<byte> icmp = frame[(EthernetLength + IPv4Length)..FrameLength];
        icmp[0] = EchoRequest;
        BinaryPrimitives.WriteInt32BigEndian(icmp[TokenOffset..], Token);
        WriteChecksum(icmp, at: 2);
    }

    /// <summary>RFC 1071.</summary>
    private static void WriteChecksum(Span<byte> bytes, int at)
    {
        int sum = 0;
        for (int i = 0; i < bytes.Length; i += 2)
        {
            sum += BinaryPrimitives.ReadUInt16BigEndian(bytes[i..]);
            sum = (sum & 0xffff) + (sum >> 16);
        }

        BinaryPrimitives.WriteUInt16BigEndian(bytes[at..], (ushort)~sum);
    }
}
