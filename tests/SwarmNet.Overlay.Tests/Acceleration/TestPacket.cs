using System.Net;
using System.Security.Cryptography;
using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>An IP packet between addresses that no task has, so that it is captured and never answered.</summary>
/// <param name="IsIPv6">Its version.</param>
/// <param name="Protocol">TCP, UDP, or one without a header.</param>
/// <param name="Port">Its source port, which tells packets apart.</param>
/// <param name="Payload">What follows the transport header.</param>
internal sealed record TestPacket(bool IsIPv6, byte Protocol, ushort Port, byte[] Payload)
{
    public const byte Tcp = 6, Udp = 17, Experimental = 253;
    public const int Overhead = 50;

    // RFC 2544 and RFC 3849.
    private static readonly byte[] _addresses4 = [198, 18, 0, 1, 198, 18, 0, 2];
    private static readonly byte[] _addresses6 =
        [.. IPAddress.Parse("2001:db8::1").GetAddressBytes(), .. IPAddress.Parse("2001:db8::2").GetAddressBytes()];

    public byte TrafficClass { get; init; }

    public byte HopLimit { get; init; } = 64;

    public bool MayFragment { get; init; }

    public byte TcpFlags { get; init; } = 0x10;

    /// <summary>Bytes of TCP options, a multiple of 4.</summary>
    public int OptionBytes { get; init; }

    /// <summary>The transport checksum is left to the kernel.</summary>
    public bool OffloadsChecksum { get; init; }

    /// <summary>The kernel splits the payload into segments of this size; 0 = it is one segment.</summary>
    public int SegmentBytes { get; init; }

    public int HeaderBytes => IpBytes + Protocol switch { Tcp => 20 + OptionBytes, Udp => 8, _ => 0 };

    /// <summary>The <c>struct virtio_net_hdr</c> that goes with <see cref="Frame"/>.</summary>
    public byte[] Offload
    {
        get
        {
            byte[] header = new byte[10];
            if (OffloadsChecksum)
            {
                (header[0], header[1]) = (1, (byte)(SegmentBytes == 0 ? 0 : IsIPv6 ? 4 : 1));
                WriteUInt16LittleEndian(header.AsSpan(2), (ushort)(14 + HeaderBytes));
                WriteUInt16LittleEndian(header.AsSpan(4), (ushort)SegmentBytes);
                (header[6], header[8]) = ((byte)(14 + IpBytes), (byte)ChecksumOffset(Protocol));
            }

            return header;
        }
    }

    private int IpBytes => IsIPv6 ? 40 : 20;

    /// <summary>The Internet checksum's sum, not yet inverted.</summary>
    public static ushort Sum(ReadOnlySpan<byte> bytes, int sum = 0)
    {
        for (int i = 0; i < bytes.Length; i++)
        {
            sum += i % 2 == 0 ? bytes[i] << 8 : bytes[i];
            sum = (sum & 0xffff) + (sum >> 16);
        }

        return (ushort)sum;
    }

    /// <summary>Wraps a frame in VXLAN, from host 10.99.0.50 to host 10.99.0.N.</summary>
    public static byte[] Encapsulate(byte[] frame, int host, int ecn = 0, bool hasChecksum = false)
    {
        byte[] packet = [.. Convert.FromHexString($"02420a6300{host:x2}" + "02420a630032" + "0800"
            + $"45{ecn:x2}{frame.Length + 36:x4}000000004011" + "0000" + $"0a6300320a6300{host:x2}"
            + $"c00012b5{frame.Length + 16:x4}0000" + "0800000000100100"), .. frame];
        WriteUInt16BigEndian(packet.AsSpan(24), (ushort)~Sum(packet.AsSpan(14, 20)));
        ushort checksum = (ushort)~Sum(packet.AsSpan(34), Sum(packet.AsSpan(26, 8), Udp + frame.Length + 16));
        WriteUInt16BigEndian(packet.AsSpan(40), !hasChecksum ? (ushort)0 : checksum == 0 ? ushort.MaxValue : checksum);
        return packet;
    }

    /// <summary>
    /// One line for each of our packets among the frames, with all that a receiver can tell. The TCP segments of one buffer make one line,
    /// because where the kernel splits and merges them depends on timing.
    /// </summary>
    /// <param name="frames">As captured.</param>
    /// <param name="areEncapsulated">They are tunnel packets.</param>
    /// <param name="sorts">Segments are put in order first.</param>
    public static List<string> Describe(IEnumerable<byte[]> frames, bool areEncapsulated, bool sorts = false)
    {
        List<(string Headers, int Flags, uint Sequence, List<byte> Payload)> segments = [], packets = [];
        foreach (byte[] captured in frames.Where(frame => frame.Length >= (areEncapsulated ? Overhead : 0) + 34))
        {
            byte[] frame = captured[(areEncapsulated ? Overhead : 0)..], ip = frame[14..];
            bool isIPv6 = ip.AsSpan(8).StartsWith(_addresses6);
            if (!isIPv6 && !ip.AsSpan(12).StartsWith(_addresses4))
            {
                continue;
            }

            byte protocol = ip[isIPv6 ? 6 : 9];
            byte[] transport = ip[(isIPv6 ? 40 : 20)..];
            int start = protocol switch { Tcp => transport[12] >> 4 << 2, Udp => 8, _ => 0 };
            int pseudoHeader = Sum(isIPv6 ? _addresses6 : _addresses4, protocol + transport.Length);
            bool isSound = (isIPv6 ? ReadUInt16BigEndian(ip.AsSpan(4)) + 40 : ReadUInt16BigEndian(ip.AsSpan(2))) == ip.Length
                && (isIPv6 || Sum(ip.AsSpan(0, 20)) == 0xffff)
                && (start == 0 || Sum(transport, pseudoHeader) == 0xffff
                    || ReadUInt16BigEndian(transport.AsSpan(ChecksumOffset(protocol))) == pseudoHeader); // still offloaded
            string headers = (areEncapsulated ? DescribeOuter(captured) : "") + $"{Hex(frame[..14])} "
                + Hex(isIPv6 ? [.. ip[..4], .. ip[6..8]] : [.. ip[..2], .. ip[6..10]]) + (isSound ? " " : " DAMAGED ")
                + Hex(protocol == Tcp ? [.. transport[..4], .. transport[8..13], .. transport[14..16], .. transport[18..start]]
                    : transport[..Math.Min(start, 6)]);
            (int flags, uint sequence) = protocol == Tcp ? (transport[13], ReadUInt32BigEndian(transport.AsSpan(4))) : (0, 0);
            segments.Add((headers, flags, sequence, [.. transport[start..]]));
        }

        segments = sorts ? [.. segments.OrderBy(static s => s.Headers, StringComparer.Ordinal).ThenBy(static s => s.Sequence)] : segments;
        foreach (var next in segments)
        {
            if (packets is [.., { Sequence: > 0 } last] && last.Headers == next.Headers
                && last.Sequence + last.Payload.Count == next.Sequence)
            {
                last.Payload.AddRange(next.Payload);
                packets[^1] = last with { Flags = last.Flags | next.Flags };
            }
            else
            {
                packets.Add(next);
            }
        }

        return
        [
            .. packets.Select(static packet => $"{packet.Headers} flags {packet.Flags:x2} at {packet.Sequence}, "
                + $"{packet.Payload.Count} bytes {Hex(SHA256.HashData([.. packet.Payload])[..4])}"),
        ];
    }

    public byte[] Frame(string from, string to)
    {
        int length = HeaderBytes + Payload.Length - IpBytes;
        byte[] addresses = IsIPv6 ? _addresses6 : _addresses4;
        byte[] ip = [.. Convert.FromHexString(IsIPv6
            ? $"6{TrafficClass:x2}{Port:x5}{length:x4}{Protocol:x2}{HopLimit:x2}"
            : $"45{TrafficClass:x2}{length + 20:x4}{Port:x4}{(MayFragment ? "00" : "40")}00{HopLimit:x2}{Protocol:x2}0000"), .. addresses];
        if (!IsIPv6)
        {
            WriteUInt16BigEndian(ip.AsSpan(10), (ushort)~Sum(ip));
        }

        byte[] transport = [.. Convert.FromHexString(Protocol switch
        {
            Tcp => $"{Port:x4}0009" + "0000100000002000" + $"{5 + (OptionBytes / 4):x}0{TcpFlags:x2}ffff00000000"
                + string.Concat(Enumerable.Repeat("01", OptionBytes)),
            Udp => $"{Port:x4}0009{length:x4}0000",
            _ => "",
        }), .. Payload];
        if (Protocol != Experimental)
        {
            ushort pseudoHeader = Sum(addresses, Protocol + length);
            WriteUInt16BigEndian(
                transport.AsSpan(ChecksumOffset(Protocol)), OffloadsChecksum ? pseudoHeader : (ushort)~Sum(transport, pseudoHeader));
        }

        return [.. Ethernet(from, to, IsIPv6 ? "86dd" : "0800"), .. ip, .. transport];
    }

    public static byte[] Ethernet(string from, string to, string type) => Convert.FromHexString(
        $"0242{Hex(FastPathLab.AddressOf(to).GetAddressBytes())}0242{Hex(FastPathLab.AddressOf(from).GetAddressBytes())}{type}");

    private static int ChecksumOffset(byte protocol) => protocol == Tcp ? 16 : 6;

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);

    /// <summary>Without what may differ between the paths: identification, UDP checksum, and the source port within its range.</summary>
    private static string DescribeOuter(byte[] packet)
    {
        bool isSound = Sum(packet.AsSpan(14, 20)) == 0xffff && ReadUInt16BigEndian(packet.AsSpan(16)) == packet.Length - 14
            && ReadUInt16BigEndian(packet.AsSpan(38)) == packet.Length - 34
            && ReadUInt16BigEndian(packet.AsSpan(34)) is >= 32_768 and < 61_000;
        return Hex([.. packet[..16], .. packet[20..24], .. packet[26..34], .. packet[36..38], .. packet[42..50]])
            + (isSound ? " " : " DAMAGED ");
    }
}
