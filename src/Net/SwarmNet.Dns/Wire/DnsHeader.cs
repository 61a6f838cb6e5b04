namespace SwarmNet.Dns;

/// <summary>A header without its counts, which reader and writer keep (RFC 1035 §4.1.1).</summary>
/// <param name="Id">Chosen by who asks.</param>
/// <param name="Flags">The single bits.</param>
/// <param name="Code">Only its lower four bits are in a header.</param>
/// <param name="Opcode">0 to 15; 0 is a query.</param>
public readonly record struct DnsHeader(ushort Id, DnsFlags Flags, DnsResponseCode Code = DnsResponseCode.NoError, byte Opcode = 0)
{
    /// <summary>Bytes on the wire.</summary>
    public const int Length = 12;
}
