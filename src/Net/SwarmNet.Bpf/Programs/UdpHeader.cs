namespace SwarmNet.Bpf.Programs;

/// <summary>A UDP header (RFC 768).</summary>
public sealed class UdpHeader(Value address) : Layout(address)
{
    /// <summary>In bytes.</summary>
    public const int Length = 8;

    /// <summary>As a number.</summary>
    public Field SourcePort => BigEndian16(0);

    /// <summary>As a number.</summary>
    public Field DestinationPort => BigEndian16(2);

    /// <summary>Of header and payload.</summary>
    public Field DatagramLength => BigEndian16(4);

    /// <summary>As on the wire.</summary>
    public Field Checksum => U16(6);
}
