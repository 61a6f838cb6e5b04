namespace SwarmNet.Dns;

/// <summary>TYPE and QTYPE (RFC 1035 §3.2.2). Any other number is a type too, whose data is opaque (RFC 3597).</summary>
public enum DnsType : ushort
{
    /// <summary>An IPv4 address.</summary>
    A = 1,

    /// <summary>A name server of a zone.</summary>
    NS = 2,

    /// <summary>A mail destination; obsolete (RFC 1035).</summary>
    MD = 3,

    /// <summary>A mail forwarder; obsolete (RFC 1035).</summary>
    MF = 4,

    /// <summary>An alias.</summary>
    CNAME = 5,

    /// <summary>The start of a zone.</summary>
    SOA = 6,

    /// <summary>The host of a mailbox (RFC 1035).</summary>
    MB = 7,

    /// <summary>A member of a mail group (RFC 1035).</summary>
    MG = 8,

    /// <summary>A renamed mailbox (RFC 1035).</summary>
    MR = 9,

    /// <summary>Any bytes (RFC 1035).</summary>
    NULL = 10,

    /// <summary>The well-known services of an address (RFC 1035).</summary>
    WKS = 11,

    /// <summary>The name of an address.</summary>
    PTR = 12,

    /// <summary>Processor and system.</summary>
    HINFO = 13,

    /// <summary>The mailboxes of a mailing list (RFC 1035).</summary>
    MINFO = 14,

    /// <summary>A mail exchange.</summary>
    MX = 15,

    /// <summary>Texts.</summary>
    TXT = 16,

    /// <summary>The person responsible for a name (RFC 1183).</summary>
    RP = 17,

    /// <summary>An AFS database server (RFC 1183).</summary>
    AFSDB = 18,

    /// <summary>An X.25 address (RFC 1183).</summary>
    X25 = 19,

    /// <summary>An ISDN address (RFC 1183).</summary>
    ISDN = 20,

    /// <summary>An intermediate host (RFC 1183).</summary>
    RT = 21,

    /// <summary>An OSI address (RFC 1706).</summary>
    NSAP = 22,

    /// <summary>NSAP-PTR: the name of an OSI address (RFC 1348).</summary>
    NSAPPTR = 23,

    /// <summary>A signature before RRSIG (RFC 2535).</summary>
    SIG = 24,

    /// <summary>A public key before DNSKEY (RFC 2535).</summary>
    KEY = 25,

    /// <summary>A mapping to X.400 mail (RFC 2163).</summary>
    PX = 26,

    /// <summary>A geographic position before LOC (RFC 1712).</summary>
    GPOS = 27,

    /// <summary>An IPv6 address (RFC 3596).</summary>
    AAAA = 28,

    /// <summary>A geographic location (RFC 1876).</summary>
    LOC = 29,

    /// <summary>The next name before NSEC (RFC 2535).</summary>
    NXT = 30,

    /// <summary>A Nimrod endpoint identifier.</summary>
    EID = 31,

    /// <summary>A Nimrod locator.</summary>
    NIMLOC = 32,

    /// <summary>Host and port of a service (RFC 2782).</summary>
    SRV = 33,

    /// <summary>An ATM address.</summary>
    ATMA = 34,

    /// <summary>A rule that rewrites a string (RFC 3403).</summary>
    NAPTR = 35,

    /// <summary>A key exchanger (RFC 2230).</summary>
    KX = 36,

    /// <summary>A certificate (RFC 4398).</summary>
    CERT = 37,

    /// <summary>A part of an IPv6 address; historic (RFC 2874).</summary>
    A6 = 38,

    /// <summary>An alias for all names below one (RFC 6672).</summary>
    DNAME = 39,

    /// <summary>The kitchen sink.</summary>
    SINK = 40,

    /// <summary>EDNS (RFC 6891).</summary>
    OPT = 41,

    /// <summary>A list of address prefixes (RFC 3123).</summary>
    APL = 42,

    /// <summary>The digest of a child zone's key (RFC 4034).</summary>
    DS = 43,

    /// <summary>The fingerprint of an SSH host key (RFC 4255).</summary>
    SSHFP = 44,

    /// <summary>An IPsec key (RFC 4025).</summary>
    IPSECKEY = 45,

    /// <summary>The signature of a record set (RFC 4034).</summary>
    RRSIG = 46,

    /// <summary>The next name of a signed zone (RFC 4034).</summary>
    NSEC = 47,

    /// <summary>A zone's public key (RFC 4034).</summary>
    DNSKEY = 48,

    /// <summary>The DHCP client that owns a name (RFC 4701).</summary>
    DHCID = 49,

    /// <summary>The next hashed name of a signed zone (RFC 5155).</summary>
    NSEC3 = 50,

    /// <summary>How a zone hashes its names (RFC 5155).</summary>
    NSEC3PARAM = 51,

    /// <summary>The certificate of a TLS server (RFC 6698).</summary>
    TLSA = 52,

    /// <summary>An S/MIME certificate (RFC 8162).</summary>
    SMIMEA = 53,

    /// <summary>A host identity (RFC 8005).</summary>
    HIP = 55,

    /// <summary>The status of a zone.</summary>
    NINFO = 56,

    /// <summary>A key for encrypted records.</summary>
    RKEY = 57,

    /// <summary>A link in a list of trust anchors.</summary>
    TALINK = 58,

    /// <summary>The DS that a child zone wants (RFC 7344).</summary>
    CDS = 59,

    /// <summary>The same as a key.</summary>
    CDNSKEY = 60,

    /// <summary>An OpenPGP key (RFC 7929).</summary>
    OPENPGPKEY = 61,

    /// <summary>What a parent zone should copy from its child (RFC 7477).</summary>
    CSYNC = 62,

    /// <summary>The digest of a zone (RFC 8976).</summary>
    ZONEMD = 63,

    /// <summary>A service binding (RFC 9460).</summary>
    SVCB = 64,

    /// <summary>The same for HTTP.</summary>
    HTTPS = 65,

    /// <summary>Where a child zone notifies its parent.</summary>
    DSYNC = 66,

    /// <summary>A hierarchical host identity tag.</summary>
    HHIT = 67,

    /// <summary>The broadcast remote identification of an aircraft.</summary>
    BRID = 68,

    /// <summary>A sender policy; TXT has replaced it (RFC 7208).</summary>
    SPF = 99,

    /// <summary>Reserved, without a format.</summary>
    UINFO = 100,

    /// <summary>Reserved, without a format.</summary>
    UID = 101,

    /// <summary>Reserved, without a format.</summary>
    GID = 102,

    /// <summary>Reserved, without a format.</summary>
    UNSPEC = 103,

    /// <summary>An ILNP node identifier (RFC 6742).</summary>
    NID = 104,

    /// <summary>A 32-bit ILNP locator (RFC 6742).</summary>
    L32 = 105,

    /// <summary>A 64-bit ILNP locator (RFC 6742).</summary>
    L64 = 106,

    /// <summary>The name of an ILNP subnetwork (RFC 6742).</summary>
    LP = 107,

    /// <summary>A 48-bit MAC address (RFC 7043).</summary>
    EUI48 = 108,

    /// <summary>A 64-bit MAC address (RFC 7043).</summary>
    EUI64 = 109,

    /// <summary>Only in questions (RFC 8482).</summary>
    Any = 255,

    /// <summary>Where a service is, as a URI (RFC 7553).</summary>
    URI = 256,

    /// <summary>Who may issue certificates (RFC 8659).</summary>
    CAA = 257,

    /// <summary>Application visibility and control.</summary>
    AVC = 258,

    /// <summary>A digital object.</summary>
    DOA = 259,

    /// <summary>A relay for multicast tunnels (RFC 8777).</summary>
    AMTRELAY = 260,

    /// <summary>What a resolver offers (RFC 9606).</summary>
    RESINFO = 261,

    /// <summary>The address of a wallet.</summary>
    WALLET = 262,

    /// <summary>A trust anchor.</summary>
    TA = 32768,

    /// <summary>A DS in a lookaside zone; historic (RFC 4431).</summary>
    DLV = 32769,
}
