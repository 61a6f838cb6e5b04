namespace SwarmNet.Overlay.Programs;

/// <summary>The fixed part of a TCP header (RFC 9293 §3.1).</summary>
internal sealed class TcpHeader(Value address) : Layout(address)
{
    public const int Length = 20;

    /// <summary>In bytes, with the options.</summary>
    public Value HeaderLength => (U8(12) >> 4) << 2;
}
