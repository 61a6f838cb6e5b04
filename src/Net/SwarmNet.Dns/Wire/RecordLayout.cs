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
}

/// <summary>The fields of each type's RDATA: the one table for compression, expansion, and zone files in both directions.</summary>
internal static class RecordLayout
{
    /// <summary>Empty for a type that is unknown, and therefore opaque (RFC 3597). The bare numbers are old types whose names may come compressed (§4).</summary>
    public static ReadOnlySpan<Field> Of(DnsType type) => type switch
    {
        DnsType.A => [Field.IPv4],
        DnsType.AAAA => [Field.IPv6],
        DnsType.NS or DnsType.CNAME or DnsType.PTR or DnsType.DNAME or (DnsType)3 or (DnsType)4 or (>= (DnsType)7 and <= (DnsType)9) => [Field.Name],
        DnsType.SOA => [Field.Name, Field.Name, Field.UInt32, Field.UInt32, Field.UInt32, Field.UInt32, Field.UInt32],
        DnsType.HINFO => [Field.Text, Field.Text],
        (DnsType)14 or DnsType.RP => [Field.Name, Field.Name],
        DnsType.MX or (DnsType)18 or (DnsType)21 => [Field.UInt16, Field.Name],
        (DnsType)26 => [Field.UInt16, Field.Name, Field.Name],
        DnsType.TXT => [Field.Texts],
        DnsType.SRV => [Field.UInt16, Field.UInt16, Field.UInt16, Field.Name],
        DnsType.NAPTR => [Field.UInt16, Field.UInt16, Field.Text, Field.Text, Field.Text, Field.Name],
        DnsType.SVCB or DnsType.HTTPS => [Field.UInt16, Field.Name, Field.Parameters],
        DnsType.CAA => [Field.Byte, Field.Word, Field.Rest],
        _ => [],
    };

    /// <summary>The fields in zone files. The types that only this knows have no names in them, and stay opaque on the wire.</summary>
    public static ReadOnlySpan<Field> InText(DnsType type) => type switch
    {
        DnsType.DS or DnsType.CDS => [Field.UInt16, Field.Byte, Field.Byte, Field.Hex],
        DnsType.DNSKEY or DnsType.CDNSKEY => [Field.UInt16, Field.Byte, Field.Byte, Field.Base64],
        DnsType.SSHFP => [Field.Byte, Field.Byte, Field.Hex],
        DnsType.TLSA or DnsType.SMIMEA => [Field.Byte, Field.Byte, Field.Byte, Field.Hex],
        DnsType.DHCID or DnsType.OPENPGPKEY => [Field.Base64],
        DnsType.LOC => [Field.Location],
        DnsType.SPF => [Field.Texts],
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
            Field.Byte => 1,
            Field.UInt16 => 2,
            Field.UInt32 or Field.IPv4 => 4,
            Field.IPv6 => 16,
            Field.Text or Field.Word or Field.Texts => rest.IsEmpty ? -1 : rest[0] + 1,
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
