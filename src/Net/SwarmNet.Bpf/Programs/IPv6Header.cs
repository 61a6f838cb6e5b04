namespace SwarmNet.Bpf.Programs;

/// <summary>The fixed IPv6 header (RFC 8200 §3).</summary>
public sealed class IPv6Header(Value address) : Layout(address)
{
    /// <summary>In bytes.</summary>
    public const int Length = 40;

    /// <summary>The last four bits of the traffic class, and the first four of the flow label.</summary>
    public Field ClassAndLabel => U8(1);

    /// <summary>The two ECN bits.</summary>
    public Value Ecn => (ClassAndLabel >> 4) & 3;

    /// <summary>With the extension headers.</summary>
    public Field PayloadLength => BigEndian16(4);

    /// <summary>Such as 6 for TCP.</summary>
    public Field NextHeader => U8(6);
}
