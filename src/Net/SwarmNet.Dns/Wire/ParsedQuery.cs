using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>The parts of a query that a server needs, as far as they could be read.</summary>
internal ref struct ParsedQuery
{
    public const uint DnssecOk = 0x8000;

    public DnsHeader Header;

    /// <summary>As the client spelled it; empty without a question that can be repeated.</summary>
    public ReadOnlySpan<byte> Name;
    public DnsType Type;
    public DnsClass Class;
    public bool HasEdns;
    public ushort PayloadSize;
    public bool IsDnssecOk;

    /// <summary>The client's 8 bytes, then the server's if it has them; or empty.</summary>
    public ReadOnlySpan<byte> Cookie;

    /// <summary>Anything but NOERROR is the whole answer.</summary>
    public DnsResponseCode Code;

    /// <summary>False for what gets no answer: less than a header, and responses, with which two servers could keep each other busy for ever.</summary>
    public static bool TryParse(ReadOnlySpan<byte> message, out ParsedQuery query)
    {
        var reader = new DnsReader(message);
        query = new ParsedQuery { Header = reader.Header };
        if (message.Length < DnsHeader.Length || (reader.Header.Flags & DnsFlags.Response) != 0)
        {
            return false;
        }

        var (questions, isWellFormed, version) = (reader.Count(DnsSection.Question), true, 0u);
        while (reader.TryRead(out var entry))
        {
            if (entry.Section == DnsSection.Question && questions == 1)
            {
                query.Name = message.Slice(entry.Offset, WireName.Measure(message[entry.Offset..]));
                (query.Type, query.Class) = (entry.Type, entry.Class);
            }
            else if (entry is { Type: DnsType.OPT, Section: not DnsSection.Question })
            {
                // RFC 6891 §6.1.1 to §6.1.3.
                version = (entry.Ttl >> 16) & 0xff;
                isWellFormed &= !query.HasEdns && entry.Section == DnsSection.Additional && message[entry.Offset] == 0 && (version != 0 || TryFindCookie(entry.RawData, out query.Cookie));
                (query.HasEdns, query.PayloadSize, query.IsDnssecOk) = (true, (ushort)entry.Class, (entry.Ttl & DnssecOk) != 0);
            }
        }

        query.Code = query.Header.Opcode != 0 ? DnsResponseCode.NotImplemented
            : !isWellFormed || !reader.IsComplete ? DnsResponseCode.FormatError
            : version != 0 ? DnsResponseCode.BadVersion
            : questions == 0 && !query.Cookie.IsEmpty ? DnsResponseCode.NoError // asks for a cookie alone: RFC 7873 §5.4
            : query.Name.IsEmpty || query.Type == DnsType.OPT ? DnsResponseCode.FormatError // RFC 9619 §4
            : query.Type is >= (DnsType)249 and < DnsType.Any ? DnsResponseCode.NotImplemented // keys, transfers, mailboxes
            : DnsResponseCode.NoError;
        return true;
    }

    /// <summary>False when the options are malformed. Unknown ones are skipped, and so are further cookies (RFC 7873 §5.2).</summary>
    private static bool TryFindCookie(ReadOnlySpan<byte> options, out ReadOnlySpan<byte> cookie)
    {
        cookie = default;
        while (options.Length >= 4 && ReadUInt16BigEndian(options[2..]) is var length && 4 + length <= options.Length)
        {
            if (cookie.IsEmpty && ReadUInt16BigEndian(options) == DnsCookies.OptionCode)
            {
                if (length is not (8 or (>= 16 and <= 40)))
                {
                    return false;
                }

                cookie = options.Slice(4, length);
            }

            options = options[(4 + length)..];
        }

        return options.IsEmpty;
    }
}
