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

    /// <summary>The person responsible for a name (RFC 1183).</summary>
    RP = 17,

    /// <summary>An IPv6 address (RFC 3596).</summary>
    AAAA = 28,

    /// <summary>A geographic location (RFC 1876).</summary>
    LOC = 29,

    /// <summary>Host and port of a service (RFC 2782).</summary>
    SRV = 33,

    /// <summary>A rule that rewrites a string (RFC 3403).</summary>
    NAPTR = 35,

    /// <summary>An alias for all names below one (RFC 6672).</summary>
    DNAME = 39,

    /// <summary>EDNS (RFC 6891).</summary>
    OPT = 41,

    /// <summary>The digest of a child zone's key (RFC 4034).</summary>
    DS = 43,

    /// <summary>The fingerprint of an SSH host key (RFC 4255).</summary>
    SSHFP = 44,

    /// <summary>A zone's public key (RFC 4034).</summary>
    DNSKEY = 48,

    /// <summary>The DHCP client that owns a name (RFC 4701).</summary>
    DHCID = 49,

    /// <summary>The certificate of a TLS server (RFC 6698).</summary>
    TLSA = 52,

    /// <summary>An S/MIME certificate (RFC 8162).</summary>
    SMIMEA = 53,

    /// <summary>The DS that a child zone wants (RFC 7344).</summary>
    CDS = 59,

    /// <summary>The same as a key.</summary>
    CDNSKEY = 60,

    /// <summary>An OpenPGP key (RFC 7929).</summary>
    OPENPGPKEY = 61,

    /// <summary>A service binding (RFC 9460).</summary>
    SVCB = 64,

    /// <summary>The same for HTTP.</summary>
    HTTPS = 65,

    /// <summary>A sender policy; TXT has replaced it (RFC 7208).</summary>
    SPF = 99,

    /// <summary>Only in questions (RFC 8482).</summary>
    Any = 255,

    /// <summary>Where a service is, as a URI (RFC 7553).</summary>
    URI = 256,

    /// <summary>Who may issue certificates (RFC 8659).</summary>
    CAA = 257,
}
