using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Bpf.Programs;

/// <summary>A copy of what <see cref="FrameProgram.ParseHeaders"/> has found. Whatever the packet does not have is 0.</summary>
public sealed class ParsedPacket
{
    private const int Sctp = 132;

    private readonly Struct<Fields> _found;

    internal ParsedPacket(Struct<Fields> found) => _found = found;

    /// <summary>The EtherType behind the VLAN tags.</summary>
    public Value EtherType => _found[f => f.EtherType];

    /// <summary>The VLAN of the outermost tag that names one.</summary>
    public Value VlanId => _found[f => f.VlanId];

    /// <summary>It is an IPv4 packet.</summary>
    public Condition IsIPv4 => EtherType == EthernetHeader.IPv4;

    /// <summary>It is an IPv6 packet.</summary>
    public Condition IsIPv6 => EtherType == EthernetHeader.IPv6;

    /// <summary>It is either.</summary>
    public Condition IsIP => IsIPv4 || IsIPv6;

    /// <summary>The source address, ready for a lookup.</summary>
    public Struct<AddressKey> Source => _found.Part(f => f.Source);

    /// <summary>The destination address, ready for a lookup.</summary>
    public Struct<AddressKey> Destination => _found.Part(f => f.Destination);

    /// <summary>The IP protocol behind IPv6's extension headers. AH and ESP count as protocols.</summary>
    public Value Protocol => _found[f => f.Protocol];

    /// <summary>It is TCP, or a fragment of it.</summary>
    public Condition IsTcp => Protocol == 6;

    /// <summary>It is UDP, or a fragment of it.</summary>
    public Condition IsUdp => Protocol == 17;

    /// <summary>It is a fragment without the transport header.</summary>
    public Condition IsLaterFragment => IsIP && TransportOffset == 0;

    /// <summary>It has the header of TCP, UDP or SCTP.</summary>
    public Condition HasPorts => TransportOffset != 0 && (IsTcp || IsUdp || Protocol == Sctp);

    /// <summary>As a number.</summary>
    public Value SourcePort => _found[f => f.SourcePort];

    /// <summary>As a number.</summary>
    public Value DestinationPort => _found[f => f.DestinationPort];

    /// <summary>Bits such as <see cref="TcpHeader.Syn"/>.</summary>
    public Value TcpFlags => _found[f => f.TcpFlags];

    /// <summary>Where the header behind the VLAN tags starts in the frame.</summary>
    public Value NetworkOffset => _found[f => f.NetworkOffset];

    /// <summary>Where the transport header starts in the frame.</summary>
    public Value TransportOffset => _found[f => f.TransportOffset];

    /// <summary>It has the prefix's family, and its source is in the prefix.</summary>
    public Condition IsFrom(IPNetwork prefix) => IsIn(Source, prefix);

    /// <summary>It has the prefix's family, and its destination is in the prefix.</summary>
    public Condition IsTo(IPNetwork prefix) => IsIn(Destination, prefix);

    private Condition IsIn(Struct<AddressKey> address, IPNetwork prefix)
    {
        byte[] bytes = prefix.BaseAddress.GetAddressBytes();
        Value start = address.Address + (address.Length - bytes.Length);
        Condition matches = prefix.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? IsIPv4 : IsIPv6;
        for (int bit = 0; bit < prefix.PrefixLength; bit += 32)
        {
            int hostBits = Math.Max(0, bit + 32 - prefix.PrefixLength);
            var word = new Field(start + (bit / 8), sizeof(uint), isBigEndian: true);
            matches &= (word >> hostBits) == (BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(bit / 8)) >> hostBits);
        }

        return matches;
    }

    internal readonly record struct Fields(
        AddressKey Source,
        AddressKey Destination,
        uint NetworkOffset,
        uint TransportOffset,
        uint DeclaredEnd,
        ushort EtherType,
        ushort VlanId,
        ushort SourcePort,
        ushort DestinationPort,
        ushort Protocol,
        ushort TcpFlags);
}
