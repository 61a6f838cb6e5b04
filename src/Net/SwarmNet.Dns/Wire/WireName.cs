namespace SwarmNet.Dns;

/// <summary>Names as the wire has them, uncompressed: each label after its length, then a 0 (RFC 1035 §3.1). Nothing here allocates.</summary>
public static class WireName
{
    /// <summary>Bytes of the longest name, lengths and the final 0 included.</summary>
    public const int MaxLength = 255;

    /// <summary>Bytes of the longest label.</summary>
    public const int MaxLabelLength = 63;

    /// <summary>The name without its first label. Not for the root.</summary>
    public static ReadOnlySpan<byte> Parent(ReadOnlySpan<byte> name) => name[(name[0] + 1)..];

    /// <summary>Whether a name is <paramref name="domain"/> or below it. Both in lower case.</summary>
    public static bool IsWithin(ReadOnlySpan<byte> name, ReadOnlySpan<byte> domain)
    {
        while (name.Length > domain.Length)
        {
            name = Parent(name);
        }

        return name.SequenceEqual(domain);
    }

    /// <summary>Changes ASCII letters only (RFC 4343 §3); no length is one.</summary>
    public static void ToLower(Span<byte> name)
    {
        foreach (ref var octet in name)
        {
            octet = Lower(octet);
        }
    }

    /// <summary>Whether two names, or labels, differ at most in the case of ASCII letters.</summary>
    public static bool AreEqual(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b)
    {
        if (a.Length != b.Length)
        {
            return false;
        }

        var i = a.CommonPrefixLength(b);
        while (i < a.Length && Lower(a[i]) == Lower(b[i]))
        {
            i++;
        }

        return i == a.Length;
    }

    /// <summary>The bytes that the name at the start takes there, up to its 0 or through its pointer, which is not followed. 0 when it is malformed.</summary>
    public static int Measure(ReadOnlySpan<byte> bytes, bool mayBeCompressed = false)
    {
        for (var at = 0; at < Math.Min(bytes.Length, MaxLength); at += bytes[at] + 1)
        {
            if (bytes[at] is 0 or > MaxLabelLength)
            {
                return bytes[at] == 0 ? at + 1 : mayBeCompressed && bytes[at] >= 0xc0 && at + 2 <= bytes.Length ? at + 2 : 0;
            }
        }

        return 0;
    }

    /// <summary>
    /// Copies a name out of a message and follows its pointers (RFC 1035 §4.1.4); its length, or 0 when it is malformed or does not fit. Pointers must lead
    /// backwards and be no more than a name can have labels (RFC 9267 §2).
    /// </summary>
    public static int Expand(ReadOnlySpan<byte> message, int offset, Span<byte> name)
    {
        name = name[..Math.Min(name.Length, MaxLength)];
        for (int length = 0, pointers = 0, start = offset; offset < message.Length;)
        {
            int label = message[offset];
            if (label >= 0xc0 && offset + 1 < message.Length)
            {
                offset = ((label & 0x3f) << 8) | message[offset + 1];
                if (offset >= start || offset < DnsHeader.Length || ++pointers > MaxLength / 2)
                {
                    return 0;
                }

                start = offset;
                continue;
            }

            if (label > MaxLabelLength || offset + label >= message.Length || !message.Slice(offset, label + 1).TryCopyTo(name[length..]))
            {
                return 0;
            }

            (offset, length) = (offset + label + 1, length + label + 1);
            if (label == 0)
            {
                return length;
            }
        }

        return 0;
    }

    private static byte Lower(byte octet) => char.IsAsciiLetterUpper((char)octet) ? (byte)(octet | 0x20) : octet;
}
