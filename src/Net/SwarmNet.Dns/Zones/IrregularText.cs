using System.Text;
using static SwarmNet.Dns.RecordText;

namespace SwarmNet.Dns;

/// <summary>
/// Reads the data of the rare types whose text is no plain list of fields. They are written back as bytes (RFC 3597 §5).
/// </summary>
internal sealed class IrregularText(DnsType type, Queue<string> words, DnsName origin)
{
    /// <summary>Takes the words that the type has; null for any other type.</summary>
    public byte[]? Read() => type switch
    {
        DnsType.WKS => [.. Address(Next(), 4), Protocol(Next()), .. SecurityText.Bits(Rest().Select(Port))],
        DnsType.ISDN => [.. WithLength(Unquote(Next())), .. words.Count > 0 ? WithLength(Unquote(Next())) : []],
        DnsType.NSAP =>
            Next() is ['0', 'x' or 'X', _, ..] and var word ? Hex(WithoutDots(word[2..])) : throw Wrong("0x and hexadecimal digits"),
        DnsType.NXT => [.. Name(), .. SecurityText.Bits(Rest().Select(word => (int)TypeOrNumber(word)))],
        DnsType.ATMA => Next() is var text && text[0] == '+' ? [1, .. Digits(WithoutDots(text[1..]))] : [0, .. Hex(WithoutDots(text))],
        DnsType.A6 => A6(Byte(128)),
        DnsType.SINK => [Byte(), Byte(), Byte(), .. Base64(string.Concat(Rest()))],
        DnsType.APL => [.. Rest().SelectMany(Prefix)],
        DnsType.IPSECKEY => IpsecKey(Byte(), Byte(3), Byte()),
        DnsType.HIP => Hip(Byte(), WithLength(Hex(Next())), Base64(Next())),
        DnsType.NID or DnsType.L64 => [.. BigEndian(Number(Next(), ushort.MaxValue), 2), .. Groups(':', count: 4, digits: 4)],
        DnsType.EUI48 => Groups('-', count: 6, digits: 2),
        DnsType.EUI64 => Groups('-', count: 8, digits: 2),
        DnsType.DOA =>
        [
            .. BigEndian(Number(Next(), uint.MaxValue), 4), .. BigEndian(Number(Next(), uint.MaxValue), 4), Byte(),
            .. WithLength(Unquote(Next())), .. Next() + string.Concat(Rest()) is not "-" and var data ? Base64(data) : [],
        ],
        DnsType.AMTRELAY => AmtRelay(Byte(), Byte(1), Byte(3)),
        _ => null,
    };

    private static string WithoutDots(string text) => text.Replace(".", "", StringComparison.Ordinal);

    private static byte Protocol(string word) =>
        (byte)(word.ToUpperInvariant() switch { "TCP" => 6u, "UDP" => 17u, _ => Number(word, 255) });

    // The services that RFC 1035's hosts had. Any other is given by its number.
    private static int Port(string word) => word.ToUpperInvariant() switch
    {
        "FTP" => 21,
        "SSH" => 22,
        "TELNET" => 23,
        "SMTP" => 25,
        "DOMAIN" => 53,
        "HTTP" => 80,
        "HTTPS" => 443,
        _ => (int)Number(word, ushort.MaxValue),
    };

    private string Next() => words.TryDequeue(out var word) ? word : throw Wrong("more");

    private List<string> Rest() => [.. Enumerable.Range(0, words.Count).Select(_ => Next())];

    private byte Byte(uint max = byte.MaxValue) => (byte)Number(Next(), max);

    private byte[] Name() => DnsName.Parse(Next(), origin).Wire.ToArray();

    private FormatException Wrong(string expected) => new($"expected {expected} in the data of {NameOf(type)}");

    private byte[] Digits(string text) =>
        text.Length > 0 && text.All(char.IsAsciiDigit) ? Encoding.ASCII.GetBytes(text) : throw Wrong("digits");

    private byte[] Groups(char separator, int count, int digits) =>
        Next().Split(separator) is var groups && groups.Length == count && groups.All(group => group.Length > 0 && group.Length <= digits)
            ? Hex(string.Concat(groups.Select(group => group.PadLeft(digits, '0'))))
            : throw Wrong($"{count} hexadecimal numbers with {separator} between them");

    /// <summary>RFC 2874 §3.1.1: the address without its prefix, and the name that has the prefix.</summary>
    private byte[] A6(byte prefixLength)
    {
        var suffix = prefixLength == 128 ? [] : Address(Next(), 16)[(prefixLength / 8)..];
        if (suffix.Length > 0)
        {
            suffix[0] &= (byte)(0xff >> (prefixLength % 8));
        }

        return [prefixLength, .. suffix, .. prefixLength == 0 ? [] : Name()];
    }

    /// <summary>RFC 3123 §4: <c>!1:192.0.2.0/24</c>.</summary>
    private byte[] Prefix(string word)
    {
        var isNegated = word[0] == '!';
        if (word[(isNegated ? 1 : 0)..] is not [('1' or '2') and var family, ':', .. var rest]
            || rest.Split('/') is not [var text, var bits])
        {
            throw Wrong("1: or 2:, an address and /LENGTH");
        }

        var address = Address(text, family == '1' ? 4 : 16);
        var used = address.AsSpan().TrimEnd((byte)0);
        return [0, (byte)(family - '0'), (byte)Number(bits, 8 * (uint)address.Length), (byte)(used.Length | (isNegated ? 0x80 : 0)),
            .. used];
    }

    /// <summary>RFC 4025 §2.1.</summary>
    private byte[] IpsecKey(byte precedence, byte kind, byte algorithm) =>
        [precedence, kind, algorithm, .. Gateway(kind), .. Base64(string.Concat(Rest()))];

    /// <summary>RFC 8777 §4.2.</summary>
    private byte[] AmtRelay(byte precedence, byte isOptional, byte kind) =>
        [precedence, (byte)((isOptional << 7) | kind), .. Gateway(kind)];

    private byte[] Gateway(byte kind) => kind switch
    {
        0 => Next() == "." ? [] : throw Wrong("a dot for no gateway"),
        1 => Address(Next(), 4),
        2 => Address(Next(), 16),
        _ => Name(),
    };

    /// <summary>RFC 8005 §5.</summary>
    private byte[] Hip(byte algorithm, byte[] tag, byte[] key) =>
    [
        tag[0], algorithm, .. BigEndian((uint)key.Length, 2), .. tag[1..], .. key,
        .. Rest().SelectMany(server => DnsName.Parse(server, origin).Wire.ToArray()),
    ];
}
