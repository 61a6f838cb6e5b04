namespace SwarmNet.Bpf.Programs;

/// <summary><c>struct ethhdr</c>. Its MAC addresses are pointers to six bytes.</summary>
public sealed class EthernetHeader(Value address) : Layout(address)
{
    /// <summary>In bytes.</summary>
    public const int Length = 14;

    /// <summary>An EtherType.</summary>
    public const int IPv4 = 0x0800;

    /// <summary>An EtherType.</summary>
    public const int IPv6 = 0x86dd;

    /// <summary>The address of the MAC address.</summary>
    public Value Destination => Address;

    /// <summary>The address of the MAC address.</summary>
    public Value Source => Address + 6;

    /// <summary>The last four bytes of the source, as on the wire.</summary>
    public Value SourceEnd => U16(8) | (U16(10) << 16);

    /// <summary>The last four bytes of the destination, as on the wire.</summary>
    public Value DestinationEnd => U16(2) | (U16(4) << 16);

    /// <summary>The EtherType.</summary>
    public Field Type => BigEndian16(12);

    /// <summary>Neither address is that of a group.</summary>
    public Condition IsUnicast => ((U8(0) | U8(6)) & 1) == 0;
}
