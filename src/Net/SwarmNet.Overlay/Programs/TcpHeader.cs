namespace SwarmNet.Overlay.Programs;

/// <summary>The fixed part of a TCP header (RFC 9293 §3.1).</summary>
internal sealed class TcpHeader(Value address) : Layout(address)
{
    public const int Length = 20;
    public const int ChecksumOffset = 16;
    public const int Fin = 1, Syn = 2, Rst = 4;

    /// <summary>As on the wire.</summary>
    public Field SourcePort => U16(0);

    /// <summary>As on the wire.</summary>
    public Field DestinationPort => U16(2);

    public Field Sequence => BigEndian32(4);

    public Field Flags => U8(13);

    /// <summary>In bytes, with the options.</summary>
    public Value HeaderLength => (U8(12) >> 4) << 2;
}
