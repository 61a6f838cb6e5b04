namespace SwarmNet.Dns;

/// <summary>TYPE and QTYPE (RFC 1035 §3.2.2). Any other number is a type too, whose data is opaque (RFC 3597).</summary>
public enum DnsType : ushort
{
    /// <summary>An IPv4 address.</summary>
    A = 1,

    /// <summary>A name server of a zone.</summary>
    NS = 2,

    /// <summary>An alias.</summary>
    CNAME = 5,

    /// <summary>The start of a zone.</summary>
    SOA = 6,

    /// <summary>The name of an address.</summary>
    PTR = 12,

    /// <summary>Processor and system.</summary>
    HINFO = 13,

    /// <summary>A mail exchange.</summary>
    MX = 15,

    /// <summary>Texts.</summary>
    TXT = 16,

    /// <summary>An IPv6 address (RFC 3596).</summary>
    AAAA = 28,

    /// <summary>Host and port of a service (RFC 2782).</summary>
    SRV = 33,

    /// <summary>A rule that rewrites a string (RFC 3403).</summary>
    NAPTR = 35,

    /// <summary>An alias for all names below one (RFC 6672).</summary>
    DNAME = 39,

    /// <summary>EDNS (RFC 6891).</summary>
    OPT = 41,

    /// <summary>The digest of a child zone's key (RFC 4034); opaque here.</summary>
    DS = 43,

    /// <summary>A service binding (RFC 9460).</summary>
    SVCB = 64,

    /// <summary>The same for HTTP.</summary>
    HTTPS = 65,

    /// <summary>Only in questions (RFC 8482).</summary>
    Any = 255,

    /// <summary>Who may issue certificates (RFC 8659).</summary>
    CAA = 257,
}
