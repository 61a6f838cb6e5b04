namespace SwarmNet.Dns;

/// <summary>RCODE (RFC 1035 §4.1.1).</summary>
public enum DnsResponseCode
{
    /// <summary>NOERROR.</summary>
    NoError = 0,

    /// <summary>FORMERR.</summary>
    FormatError = 1,

    /// <summary>SERVFAIL.</summary>
    ServerFailure = 2,

    /// <summary>NXDOMAIN.</summary>
    NameError = 3,

    /// <summary>NOTIMP.</summary>
    NotImplemented = 4,

    /// <summary>REFUSED.</summary>
    Refused = 5,

    /// <summary>YXDOMAIN: the name that a DNAME makes is too long (RFC 6672 §2.2).</summary>
    NameExists = 6,

    /// <summary>BADVERS (RFC 6891 §9); needs EDNS.</summary>
    BadVersion = 16,

    /// <summary>BADCOOKIE (RFC 7873 §8); needs EDNS.</summary>
    BadCookie = 23,
}
