using System.Buffers.Binary;
using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Overlay.Kernel;

/// <summary>Ethernet frames as a task with CAP_NET_RAW can write them, with whatever it likes in them.</summary>
internal static unsafe class RawFrame
{
    private static readonly byte[] _everybody = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff];
    private static readonly byte[] _allNodes = [0x33, 0x33, 0, 0, 0, 1];

    /// <summary>Says that an IPv4 address is at an Ethernet address (RFC 826).</summary>
    public static byte[] Arp(MacAddress sender, IPAddress address) =>
    [
        .. _everybody, .. Bytes(sender), 0x08, 0x06,
        0, 1, 0x08, 0, 6, 4, 0, 2, .. Bytes(sender), .. address.GetAddressBytes(), .. _everybody, .. address.GetAddressBytes(),
    ];

    /// <summary>A frame of a protocol that nobody speaks: only its sender is of interest.</summary>
    public static byte[] Nonsense(MacAddress sender) => [.. _everybody, .. Bytes(sender), 0x88, 0xb5, .. new byte[46]];

    /// <summary>Says that this host is a router for everywhere (RFC 4861 §4.2).</summary>
    public static byte[] RouterAdvertisement(MacAddress sender) =>
        Icmp6(sender, IPAddress.Parse("fe80::bad"), [134, 0, 0, 0, 64, 0, 0x07, 0x08, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, .. Bytes(sender)]);

    /// <summary>Says that an IPv6 address is at an Ethernet address, and overrides what was known (RFC 4861 §4.4).</summary>
    public static byte[] NeighbourAdvertisement(MacAddress sender, IPAddress address) =>
        Icmp6(sender, IPAddress.Parse("fe80::bad"), [136, 0, 0, 0, 0x20, 0, 0, 0, .. address.GetAddressBytes(), 2, 1, .. Bytes(sender)]);

    /// <summary>Asks for a neighbour, who remembers where the source is (RFC 4861 §4.3).</summary>
    public static byte[] NeighbourSolicitation(MacAddress sender, IPAddress source) =>
        Icmp6(sender, source, [135, 0, 0, 0, 0, 0, 0, 0, .. IPAddress.Parse("fe80::1").GetAddressBytes(), 1, 1, .. Bytes(sender)]);

    /// <summary>Sends it by an interface of a namespace.</summary>
    public static void Send(NetworkNamespace from, string interfaceName, byte[] frame)
    {
        using Rtnetlink links = Rtnetlink.Open(from);
        using FileDescriptor socket = from.OpenSocket(AF_PACKET, SOCK_RAW, 0);
        var to = new sockaddr_ll { sll_family = (ushort)AF_PACKET, sll_ifindex = links.GetLink(interfaceName).Index, sll_halen = MacAddress.Length };
        fixed (byte* data = frame)
        {
            if (sendto(socket.Number, data, frame.Length, 0, (sockaddr*)&to, sizeof(sockaddr_ll)) < 0)
            {
                LinuxException.ThrowLast("send frame");
            }
        }
    }

    private static byte[] Icmp6(MacAddress sender, IPAddress source, byte[] message)
    {
        byte[] addresses = [.. source.GetAddressBytes(), .. IPAddress.Parse("ff02::1").GetAddressBytes()];
        uint sum = 0;
        byte[] summed = [.. addresses, 0, 0, 0, (byte)message.Length, 0, 0, 0, 58, .. message];
        for (int i = 0; i < summed.Length; i += 2)
        {
            sum += BinaryPrimitives.ReadUInt16BigEndian(summed.AsSpan(i));
        }

        sum = (sum & 0xffff) + (sum >> 16);
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(2), (ushort)~((sum & 0xffff) + (sum >> 16)));
        return [.. _allNodes, .. Bytes(sender), 0x86, 0xdd, 0x60, 0, 0, 0, 0, (byte)message.Length, 58, 255, .. addresses, .. message];
    }

    private static byte[] Bytes(MacAddress address)
    {
        byte[] bytes = new byte[MacAddress.Length];
        address.WriteTo(bytes);
        return bytes;
    }
}
