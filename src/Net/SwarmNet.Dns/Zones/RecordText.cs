using System.Globalization;
using System.Net;

namespace SwarmNet.Dns;

/// <summary>Types and RDATA as zone files have them (RFC 1035 §5.1, RFC 3597 §5). What is wrong throws <see cref="FormatException"/>.</summary>
internal static class RecordText
{
    public static string NameOf(DnsType type) =>
        type == DnsType.NSAPPTR ? "NSAP-PTR" : Enum.GetName(type)?.ToUpperInvariant() ?? $"TYPE{(int)type}";

    public static DnsType Type(string word) =>
        word.StartsWith("TYPE", StringComparison.OrdinalIgnoreCase) ? (DnsType)Number(word[4..], ushort.MaxValue)
        : word.Equals("NSAP-PTR", StringComparison.OrdinalIgnoreCase) ? DnsType.NSAPPTR
        : char.IsAsciiLetter(word[0]) && word.All(char.IsAsciiLetterOrDigit) && Enum.TryParse<DnsType>(word, ignoreCase: true, out var type)
            ? type
        : throw new FormatException($"expected a type like A or MX, or TYPE and its number, found \"{word}\"");

    public static uint TypeOrNumber(string word) => char.IsAsciiDigit(word[0]) ? Number(word, ushort.MaxValue) : (uint)Type(word);

    /// <summary>Takes all the words.</summary>
    public static byte[] Read(DnsType type, Queue<string> words, DnsName origin)
    {
        string Next() => words.TryDequeue(out var word) ? word : throw new FormatException($"expected more: {NameOf(type)} has {Describe(type)}");
        List<string> Rest() => [.. Enumerable.Range(0, words.Count).Select(_ => words.Dequeue())];

        // In a TXT, this may also be the text "#".
        if (words.TryPeek(out var first) && first == @"\#"
            && (type != DnsType.TXT || words.ElementAtOrDefault(1)?.All(char.IsAsciiDigit) == true))
        {
            return Rest() is [_, var length, .. var hex] && Convert.FromHexString(string.Concat(hex)) is var bytes && bytes.Length == Number(length, ushort.MaxValue)
                ? bytes
                : throw new FormatException(@"expected \#, a length, and that many bytes in hexadecimal");
        }

        if (new IrregularText(type, words, origin).Read() is { } irregular)
        {
            return words.Count == 0 ? irregular : throw new FormatException($"expected nothing more in {NameOf(type)}, found \"{Next()}\"");
        }

        List<byte> data = [];
        foreach (var field in RecordLayout.InText(type))
        {
            data.AddRange(field switch
            {
                Field.Name => DnsName.Parse(Next(), origin).Wire.ToArray(),
                Field.Byte => BigEndian(Number(Next(), byte.MaxValue), 1),
                Field.UInt16 => BigEndian(Number(Next(), ushort.MaxValue), 2),
                Field.UInt32 => BigEndian(Seconds(Next()), 4),
                Field.IPv4 => Address(Next(), 4),
                Field.IPv6 => Address(Next(), 16),
                Field.Text or Field.Word => WithLength(Unquote(Next())),
                Field.Texts => [.. WithLength(Unquote(Next())), .. Rest().Select(Unquote).SelectMany(WithLength)],
                Field.Rest => Unquote(Next()),
                Field.Hex => Hex(Next() + string.Concat(Rest())),

                // The flags of a KEY can say that it has no key (RFC 2535 §3.1.2).
                Field.Base64 when type == DnsType.KEY && data[0] >= 0xc0 && words.Count == 0 => [],
                Field.Base64 => Base64(Next() + string.Concat(Rest())),
                Field.Algorithm or Field.Digest or Field.Scheme => BigEndian(SecurityText.Mnemonic(field, Next(), byte.MaxValue), 1),
                Field.Certificate => BigEndian(SecurityText.Mnemonic(field, Next(), ushort.MaxValue), 2),
                Field.Type => BigEndian(TypeOrNumber(Next()), 2),
                Field.Types => SecurityText.ReadTypes(Rest().Select(Type)),
                Field.Time => BigEndian(SecurityText.ReadTime(Next()), 4),
                Field.Salt => WithLength(Next() is not "-" and var salt ? Hex(salt) : []),
                Field.Hash => WithLength(SecurityText.ReadBase32(Next())),
                Field.Location => LocationText.Read(words),
                _ => ServiceParameters.Read(Rest()),
            });
        }

        return words.Count == 0 && data.Count > 0 ? [.. data] : throw new FormatException($"expected {Describe(type)} after {NameOf(type)}, and nothing else");
    }

    public static string Write(DnsType type, ReadOnlySpan<byte> data)
    {
        List<string?> words = [];
        var rest = data;
        foreach (var field in RecordLayout.Fits(RecordLayout.InText(type), data) ? RecordLayout.InText(type) : [])
        {
            do
            {
                var value = rest[..RecordLayout.Measure(field == Field.Texts ? Field.Text : field, rest)].ToArray();
                rest = rest[value.Length..];
                words.Add(field switch
                {
                    Field.Name => new DnsName(value).ToString(),
                    Field.IPv4 or Field.IPv6 => new IPAddress(value).ToString(),
                    Field.Word when value.Length > 1 => Escapes.Write(value.AsSpan(1), special: " ();"),
                    Field.Text or Field.Texts or Field.Word => $"\"{Escapes.Write(value.AsSpan(1))}\"",
                    Field.Rest => $"\"{Escapes.Write(value)}\"",
                    Field.Hex or Field.Base64 when value.Length == 0 => null,
                    Field.Hex => Convert.ToHexString(value),
                    Field.Base64 => Convert.ToBase64String(value),
                    Field.Type => NameOf((DnsType)Number(value)),
                    Field.Types => SecurityText.WriteTypes(value),
                    Field.Time => SecurityText.WriteTime(Number(value)),
                    Field.Salt => value.Length == 1 ? "-" : Convert.ToHexString(value.AsSpan(1)),
                    Field.Hash => value.Length == 1 ? null : SecurityText.WriteBase32(value[1..]),
                    Field.Location => LocationText.Write(value),
                    Field.Parameters => ServiceParameters.Write(value),
                    _ => $"{Number(value)}",
                });
            }
            while (field == Field.Texts && !rest.IsEmpty);
        }

        return (words.Count == 0 || words.Contains(null) ? $@"\# {data.Length} {Convert.ToHexString(data)}" : string.Join(' ', words)).TrimEnd();
    }

    /// <summary>A number, or BIND's <c>1w2d3h4m5s</c>.</summary>
    public static uint Seconds(string word)
    {
        ulong total = 0;
        for (var rest = word.AsSpan(); !rest.IsEmpty;)
        {
            var digits = rest.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : rest.Length;
            ulong unit = digits == rest.Length ? 1u : char.ToLowerInvariant(rest[digits]) switch { 's' => 1u, 'm' => 60u, 'h' => 3600u, 'd' => 86_400u, 'w' => 604_800u, _ => 0u };
            if (unit == 0 || !uint.TryParse(rest[..digits], CultureInfo.InvariantCulture, out var count) || (total += count * unit) > uint.MaxValue)
            {
                throw new FormatException($"expected a number below 2^32, or a time like 1h30m, found \"{word}\"");
            }

            rest = rest[Math.Min(digits + 1, rest.Length)..];
        }

        return (uint)total;
    }

    public static uint Number(string word, uint max) => uint.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
        ? number
        : throw new FormatException($"expected a number from 0 to {max}, found \"{word}\"");

    public static uint Number(byte[] bigEndian) => bigEndian.Aggregate(0u, (number, octet) => (number << 8) | octet);

    public static byte[] BigEndian(uint number, int length) => [.. Enumerable.Range(1, length).Select(i => (byte)(number >> (8 * (length - i))))];

    // The framework also takes "1" and "010.1" for addresses.
    public static byte[] Address(string word, int length) =>
        IPAddress.TryParse(word, out var address) && address.GetAddressBytes() is var bytes && bytes.Length == length && (length == 4 ? address.ToString() == word : !word.AsSpan().ContainsAny('%', '['))
            ? bytes
            : throw new FormatException($"expected an IPv{(length == 4 ? 4 : 6)} address, found \"{word}\"");

    public static byte[] WithLength(byte[] text) =>
        text.Length <= byte.MaxValue ? [(byte)text.Length, .. text] : throw new FormatException($"expected a text of at most 255 bytes, found {text.Length}: divide it");

    public static byte[] Unquote(string word) => Escapes.Read(word is ['"', .. var inner, '"'] ? inner : word);

    public static byte[] Hex(string text) => Decode(Convert.FromHexString, text, "pairs of hexadecimal digits");

    public static byte[] Base64(string text) => Decode(Convert.FromBase64String, text, "base 64");

    private static byte[] Decode(Func<string, byte[]> decode, string text, string form)
    {
        try
        {
            return decode(text);
        }
        catch (FormatException error)
        {
            throw new FormatException($"expected {form}, found \"{text}\"", error);
        }
    }

    private static string Describe(DnsType type) => RecordLayout.InText(type) is { IsEmpty: false } fields ? string.Join(", ", fields.ToArray()) : @"\# LENGTH HEX";
}
