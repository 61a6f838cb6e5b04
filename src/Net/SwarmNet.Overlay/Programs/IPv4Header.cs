namespace SwarmNet.Overlay.Programs;

/// <summary>An IPv4 header without options (RFC 791 §3.1). Addresses are read as they are on the wire.</summary>
internal sealed class IPv4Header(Value address) : Layout(address)
{
    public const int Length = 20;
    public const int ChecksumOffset = 10;

    public Condition HasNoOptions => U8(0) == 0x45;

    public Field TypeOfService => U8(1);

    public Value Ecn => TypeOfService & 3;

    public Field TotalLength => BigEndian16(2);

    public Field Identification => BigEndian16(4);

    /// <summary>It has "more fragments" or an offset.</summary>
    public Condition IsFragment => (BigEndian16(6) & 0x3fff) != 0;

    public Value FragmentOffset => BigEndian16(6) & 0x1fff;

    public Value Dscp => TypeOfService >> 2;

    public Field TimeToLive => U8(8);

    public Field Protocol => U8(9);

    public Field Checksum => U16(ChecksumOffset);

    public Field Source => U32(12);

    public Field Destination => U32(16);

    /// <summary>The sum of its words, for <see cref="PacketProgram.Fold"/>.</summary>
    public Value Sum => U32(0) + U32(4) + U32(8) + Source + Destination;
}
