namespace SwarmNet.Overlay.Programs;

/// <summary>The fixed IPv6 header (RFC 8200 §3).</summary>
internal sealed class IPv6Header(Value address) : Layout(address)
{
    public const int Length = 40;

    /// <summary>The last four bits of the traffic class, and the first four of the flow label.</summary>
    public Field ClassAndLabel => U8(1);

    public Value Ecn => (ClassAndLabel >> 4) & 3;

    public Field PayloadLength => BigEndian16(4);

    public Field NextHeader => U8(6);
}
