namespace SwarmNet.Overlay.Programs;

/// <summary><c>struct ethhdr</c>. Its MAC addresses are pointers to six bytes.</summary>
internal sealed class EthernetHeader(Value address) : Layout(address)
{
    public const int Length = 14;
    public const int IPv4 = 0x0800;
    public const int IPv6 = 0x86dd;

    public Value Destination => Address;

    public Value Source => Address + 6;

    /// <summary>The last four bytes of the source, as on the wire.</summary>
    public Value SourceEnd => U16(8) | (U16(10) << 16);

    /// <summary>The last four bytes of the destination, as on the wire.</summary>
    public Value DestinationEnd => U16(2) | (U16(4) << 16);

    public Field Type => BigEndian16(12);

    /// <summary>Neither address is that of a group.</summary>
    public Condition IsUnicast => ((U8(0) | U8(6)) & 1) == 0;
}
