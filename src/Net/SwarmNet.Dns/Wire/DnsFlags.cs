namespace SwarmNet.Dns;

/// <summary>The single bits of a header's second word (RFC 1035 §4.1.1, RFC 4035 §3.2).</summary>
[Flags]
public enum DnsFlags : ushort
{
    /// <summary>A query that asks for no recursion.</summary>
    None = 0,

    /// <summary>CD.</summary>
    CheckingDisabled = 0x0010,

    /// <summary>AD.</summary>
    AuthenticData = 0x0020,

    /// <summary>RA.</summary>
    RecursionAvailable = 0x0080,

    /// <summary>RD.</summary>
    RecursionDesired = 0x0100,

    /// <summary>TC.</summary>
    Truncated = 0x0200,

    /// <summary>AA.</summary>
    Authoritative = 0x0400,

    /// <summary>QR.</summary>
    Response = 0x8000,
}
