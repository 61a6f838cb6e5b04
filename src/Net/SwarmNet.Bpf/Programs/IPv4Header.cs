namespace SwarmNet.Bpf.Programs;

/// <summary>An IPv4 header without options (RFC 791 §3.1). Addresses are read as they are on the wire.</summary>
public sealed class IPv4Header(Value address) : Layout(address)
{
    /// <summary>In bytes.</summary>
    public const int Length = 20;

    /// <summary>In bytes.</summary>
    public const int ChecksumOffset = 10;

    /// <summary>It is version 4, and 20 bytes long.</summary>
    public Condition HasNoOptions => U8(0) == 0x45;

    /// <summary>DSCP and ECN.</summary>
    public Field TypeOfService => U8(1);

    /// <summary>The two ECN bits.</summary>
    public Value Ecn => TypeOfService & 3;

    /// <summary>Of header and payload.</summary>
    public Field TotalLength => BigEndian16(2);

    /// <summary>What the fragments of a packet share.</summary>
    public Field Identification => BigEndian16(4);

    /// <summary>It has "more fragments" or an offset.</summary>
    public Condition IsFragment => (BigEndian16(6) & 0x3fff) != 0;

    /// <summary>In units of 8 bytes.</summary>
    public Value FragmentOffset => BigEndian16(6) & 0x1fff;

    /// <summary>The six DSCP bits.</summary>
    public Value Dscp => TypeOfService >> 2;

    /// <summary>The hops that are left.</summary>
    public Field TimeToLive => U8(8);

    /// <summary>Such as 6 for TCP.</summary>
    public Field Protocol => U8(9);

    /// <summary>As on the wire.</summary>
    public Field Checksum => U16(ChecksumOffset);

    /// <summary>As on the wire.</summary>
    public Field Source => U32(12);

    /// <summary>As on the wire.</summary>
    public Field Destination => U32(16);

    /// <summary>The sum of its words, for <see cref="PacketProgram.Fold"/>.</summary>
    public Value Sum => U32(0) + U32(4) + U32(8) + Source + Destination;
}
