namespace SwarmNet.Dns;

/// <summary>The kinds of fields in RDATA.</summary>
internal enum Field : byte
{
    Name,
    Byte,
    UInt16,
    UInt32,
    IPv4,
    IPv6,

    /// <summary>A character-string: its length, then its bytes.</summary>
    Text,

    /// <summary>The same, written without quotes.</summary>
    Word,

    /// <summary>One character-string or more, to the end.</summary>
    Texts,

    /// <summary>Any bytes, to the end.</summary>
    Rest,

    /// <summary>SvcParams (RFC 9460 §2.2), to the end.</summary>
    Parameters,

    /// <summary>Any bytes to the end, written in hexadecimal.</summary>
    Hex,

    /// <summary>The same in base 64.</summary>
    Base64,

    /// <summary>All of a LOC (RFC 1876 §2).</summary>
    Location,

    /// <summary>A byte that may be written as the name of a DNSSEC algorithm.</summary>
    Algorithm,

    /// <summary>Likewise, of a digest type.</summary>
    Digest,

    /// <summary>Likewise, of a DSYNC scheme.</summary>
    Scheme,

    /// <summary>Two bytes that may be written as the name of a certificate type.</summary>
    Certificate,

    /// <summary>A record type.</summary>
    Type,

    /// <summary>A type bitmap (RFC 4034 §4.1.2), to the end.</summary>
    Types,

    /// <summary>Four bytes, written as a date.</summary>
    Time,

    /// <summary>A length and bytes, written in hexadecimal or as a dash.</summary>
    Salt,

    /// <summary>A length and bytes, written in base 32.</summary>
    Hash,
}

/// <summary>The fields of each type's RDATA: the one table for compression, expansion, and zone files in both directions.</summary>
internal static class RecordLayout
{
    /// <summary>
    /// Empty for a type that is unknown, and therefore opaque (RFC 3597). The names of old types may come compressed (§4).
    /// </summary>
    public static ReadOnlySpan<Field> Of(DnsType type) => type switch
    {
        DnsType.A => [Field.IPv4],
        DnsType.AAAA => [Field.IPv6],
        DnsType.NS or DnsType.CNAME or DnsType.PTR or DnsType.DNAME or DnsType.MD or DnsType.MF or (>= DnsType.MB and <= DnsType.MR) =>
            [Field.Name],
        DnsType.SOA => [Field.Name, Field.Name, Field.UInt32, Field.UInt32, Field.UInt32, Field.UInt32, Field.UInt32],
        DnsType.HINFO => [Field.Text, Field.Text],
        DnsType.MINFO or DnsType.RP => [Field.Name, Field.Name],
        DnsType.MX or DnsType.AFSDB or DnsType.RT => [Field.UInt16, Field.Name],
        DnsType.PX => [Field.UInt16, Field.Name, Field.Name],
        DnsType.TXT => [Field.Texts],
        DnsType.SRV => [Field.UInt16, Field.UInt16, Field.UInt16, Field.Name],
        DnsType.NAPTR => [Field.UInt16, Field.UInt16, Field.Text, Field.Text, Field.Text, Field.Name],
        DnsType.SVCB or DnsType.HTTPS => [Field.UInt16, Field.Name, Field.Parameters],
        DnsType.CAA => [Field.Byte, Field.Word, Field.Rest],
        _ => [],
    };

    /// <summary>The fields in zone files. The types that only this knows stay opaque on the wire.</summary>
    public static ReadOnlySpan<Field> InText(DnsType type) => type switch
    {
        DnsType.DS or DnsType.CDS or DnsType.DLV or DnsType.TA => [Field.UInt16, Field.Algorithm, Field.Digest, Field.Hex],
        DnsType.DNSKEY or DnsType.CDNSKEY or DnsType.KEY or DnsType.RKEY => [Field.UInt16, Field.Byte, Field.Algorithm, Field.Base64],
        DnsType.RRSIG or DnsType.SIG =>
            [Field.Type, Field.Algorithm, Field.Byte, Field.UInt32, Field.Time, Field.Time, Field.UInt16, Field.Name, Field.Base64],
        DnsType.NSEC => [Field.Name, Field.Types],
        DnsType.NSEC3 => [Field.Byte, Field.Byte, Field.UInt16, Field.Salt, Field.Hash, Field.Types],
        DnsType.NSEC3PARAM => [Field.Byte, Field.Byte, Field.UInt16, Field.Salt],
        DnsType.CSYNC => [Field.UInt32, Field.UInt16, Field.Types],
        DnsType.DSYNC => [Field.Type, Field.Scheme, Field.UInt16, Field.Name],
        DnsType.ZONEMD => [Field.UInt32, Field.Byte, Field.Byte, Field.Hex],
        DnsType.CERT => [Field.Certificate, Field.UInt16, Field.Algorithm, Field.Base64],
        DnsType.X25 => [Field.Text],
        DnsType.GPOS => [Field.Text, Field.Text, Field.Text],
        DnsType.NSAPPTR => [Field.Name],
        DnsType.TALINK => [Field.Name, Field.Name],
        DnsType.KX or DnsType.LP => [Field.UInt16, Field.Name],
        DnsType.L32 => [Field.UInt16, Field.IPv4],
        DnsType.EID or DnsType.NIMLOC => [Field.Hex],
        DnsType.SSHFP => [Field.Byte, Field.Byte, Field.Hex],
        DnsType.TLSA or DnsType.SMIMEA => [Field.Byte, Field.Byte, Field.Byte, Field.Hex],
        DnsType.DHCID or DnsType.OPENPGPKEY or DnsType.HHIT or DnsType.BRID => [Field.Base64],
        DnsType.LOC => [Field.Location],
        DnsType.SPF or DnsType.NINFO or DnsType.AVC or DnsType.RESINFO or DnsType.WALLET => [Field.Texts],
        DnsType.URI => [Field.UInt16, Field.UInt16, Field.Rest],
        _ => Of(type),
    };

    /// <summary>Whether every receiver expands the names in it (RFC 3597 §4).</summary>
    public static bool IsCompressible(DnsType type) => type is DnsType.NS or DnsType.CNAME or DnsType.SOA or DnsType.PTR or DnsType.MX;

    /// <summary>The length of the field that <paramref name="rest"/> starts with; -1 when it is malformed.</summary>
    public static int Measure(Field field, ReadOnlySpan<byte> rest, bool mayBeCompressed = false)
    {
        var length = field switch
        {
            Field.Name => WireName.Measure(rest, mayBeCompressed) is > 0 and var name ? name : -1,
            Field.Byte or Field.Algorithm or Field.Digest or Field.Scheme => 1,
            Field.UInt16 or Field.Certificate or Field.Type => 2,
            Field.UInt32 or Field.IPv4 or Field.Time => 4,
            Field.IPv6 => 16,
            Field.Text or Field.Word or Field.Texts or Field.Salt or Field.Hash => rest.IsEmpty ? -1 : rest[0] + 1,
            _ => rest.Length,
        };
        while (field == Field.Texts && length > 0 && length < rest.Length)
        {
            length += rest[length] + 1;
        }

        return length <= rest.Length ? length : -1;
    }

    /// <summary>Whether uncompressed data has the fields of its type and no more.</summary>
    public static bool Fits(DnsType type, ReadOnlySpan<byte> data) => Fits(Of(type), data);

    public static bool Fits(ReadOnlySpan<Field> fields, ReadOnlySpan<byte> data)
    {
        foreach (var field in fields)
        {
            if (Measure(field, data) is not (>= 0 and var length))
            {
                return false;
            }

            data = data[length..];
        }

        return data.IsEmpty || fields.IsEmpty;
    }
}
