namespace SwarmNet.Overlay.Programs;

/// <summary>A UDP header (RFC 768).</summary>
internal sealed class UdpHeader(Value address) : Layout(address)
{
    public const int Length = 8;

    public Field SourcePort => BigEndian16(0);

    public Field DestinationPort => BigEndian16(2);

    public Field DatagramLength => BigEndian16(4);

    public Field Checksum => U16(6);
}
