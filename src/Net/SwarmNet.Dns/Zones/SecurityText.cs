using System.Globalization;
using static SwarmNet.Dns.RecordText;

namespace SwarmNet.Dns;

/// <summary>The fields of DNSSEC's records as text (RFC 4034, RFC 5155).</summary>
internal static class SecurityText
{
    private const string Base32Digits = "0123456789ABCDEFGHIJKLMNOPQRSTUV";
    private const string TimeFormat = "yyyyMMddHHmmss";

    /// <summary>A number, or one of the names that the field has for numbers.</summary>
    public static uint Mnemonic(Field field, string word, uint max) => (field, word.ToUpperInvariant()) switch
    {
        (Field.Algorithm, "RSAMD5") or (Field.Digest, "SHA-1" or "SHA1") or (Field.Certificate, "PKIX") or (Field.Scheme, "NOTIFY") => 1,
        (Field.Algorithm, "DH") or (Field.Digest, "SHA-256" or "SHA256") or (Field.Certificate, "SPKI") => 2,
        (Field.Algorithm, "DSA") or (Field.Digest, "GOST") or (Field.Certificate, "PGP") => 3,
        (Field.Digest, "SHA-384" or "SHA384") or (Field.Certificate, "IPKIX") => 4,
        (Field.Algorithm, "RSASHA1") or (Field.Certificate, "ISPKI") => 5,
        (Field.Algorithm, "NSEC3DSA") or (Field.Certificate, "IPGP") => 6,
        (Field.Algorithm, "NSEC3RSASHA1") or (Field.Certificate, "ACPKIX") => 7,
        (Field.Algorithm, "RSASHA256") or (Field.Certificate, "IACPKIX") => 8,
        (Field.Algorithm, "RSASHA512") => 10,
        (Field.Algorithm, "ECCGOST") => 12,
        (Field.Algorithm, "ECDSAP256SHA256" or "ECDSA256") => 13,
        (Field.Algorithm, "ECDSAP384SHA384" or "ECDSA384") => 14,
        (Field.Algorithm, "ED25519") => 15,
        (Field.Algorithm, "ED448") => 16,
        (Field.Algorithm, "INDIRECT") => 252,
        (Field.Algorithm, "PRIVATEDNS") or (Field.Certificate, "URI") => 253,
        (Field.Algorithm, "PRIVATEOID") or (Field.Certificate, "OID") => 254,
        _ => Number(word, max),
    };

    /// <summary>A date in UTC, or seconds since 1970; both modulo 2^32 (RFC 4034 §3.2).</summary>
    public static uint ReadTime(string word) => word.Length != TimeFormat.Length ? Number(word, uint.MaxValue)
        : DateTimeOffset.TryParseExact(word, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? (uint)time.ToUnixTimeSeconds()
            : throw new FormatException($"expected a time as YYYYMMDDHHMMSS, found \"{word}\"");

    public static string WriteTime(uint seconds) =>
        DateTimeOffset.FromUnixTimeSeconds(seconds).ToString(TimeFormat, CultureInfo.InvariantCulture);

    /// <summary>A type bitmap (RFC 4034 §4.1.2): for each block of 256 types that has any, its number, a length and the bits.</summary>
    public static byte[] ReadTypes(IEnumerable<DnsType> types) =>
    [
        .. types.GroupBy(type => (int)type >> 8, type => (int)type & 0xff).OrderBy(block => block.Key)
            .SelectMany(block => WithLength(Bits(block)).Prepend((byte)block.Key)),
    ];

    /// <summary>Null for bytes that no text stands for.</summary>
    public static string? WriteTypes(byte[] bitmap)
    {
        List<DnsType> types = [];
        for (var at = 0; at + 2 <= bitmap.Length && at + 2 + bitmap[at + 1] <= bitmap.Length; at += 2 + bitmap[at + 1])
        {
            for (var bit = 0; bit < 8 * bitmap[at + 1]; bit++)
            {
                if ((bitmap[at + 2 + (bit / 8)] & (0x80 >> (bit % 8))) != 0)
                {
                    types.Add((DnsType)((bitmap[at] << 8) + bit));
                }
            }
        }

        return ReadTypes(types).SequenceEqual(bitmap) ? string.Join(' ', types.Select(NameOf)) : null;
    }

    /// <summary>As few bytes as have these bits set, counted from the most significant one of the first byte.</summary>
    public static byte[] Bits(IEnumerable<int> numbers)
    {
        List<int> all = [.. numbers];
        var bits = new byte[all.Count == 0 ? 0 : (all.Max() / 8) + 1];
        all.ForEach(number => bits[number / 8] |= (byte)(0x80 >> (number % 8)));
        return bits;
    }

    /// <summary>Base 32 with the extended hex alphabet, without padding (RFC 4648 §7).</summary>
    public static byte[] ReadBase32(string word) =>
        TryReadBase32(word) ?? throw new FormatException($"expected base 32 without padding, found \"{word}\"");

    public static byte[]? TryReadBase32(string word)
    {
        var bits = word.ToUpperInvariant().SelectMany(digit => BitsOf(Base32Digits.IndexOf(digit, StringComparison.Ordinal), 5));
        byte[] bytes = [.. bits.Chunk(8).Where(chunk => chunk.Length == 8).Select(chunk => (byte)ValueOf(chunk))];
        return WriteBase32(bytes).Equals(word, StringComparison.OrdinalIgnoreCase) ? bytes : null;
    }

    public static string WriteBase32(byte[] bytes) => string.Concat(
        bytes.SelectMany(octet => BitsOf(octet, 8)).Chunk(5).Select(chunk => Base32Digits[ValueOf(chunk) << (5 - chunk.Length)]));

    private static IEnumerable<int> BitsOf(int value, int count) => Enumerable.Range(1, count).Select(i => (value >> (count - i)) & 1);

    private static int ValueOf(int[] bits) => bits.Aggregate((value, bit) => (value << 1) | bit);
}
