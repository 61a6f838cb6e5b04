using System.Globalization;
using static System.Buffers.Binary.BinaryPrimitives;

namespace SwarmNet.Dns;

/// <summary>
/// LOC in zone files (RFC 1876 §3): <c>52 22 23.000 N 4 53 32.000 E -2.00m 1m 10000m 10m</c> is latitude, longitude, altitude, size, and
/// horizontal and vertical precision. Minutes, seconds and the last three are optional.
/// </summary>
internal static class LocationText
{
    // Angles count thousandths of a second of arc from 2^31, and the altitude centimetres from 100 km below the spheroid.
    private const long Equator = 1L << 31;
    private const long Degree = 3_600_000;
    private const long Spheroid = 10_000_000;

    public static byte[] Read(Queue<string> words)
    {
        var (latitude, longitude) = (ReadAngle(words, 90, "N", "S"), ReadAngle(words, 180, "E", "W"));
        var altitude = Spheroid + Centimetres(words.TryDequeue(out var word) ? word : "", -100_000, 42_849_672.95m);
        byte[] data = [0, ReadSize(words, "1"), ReadSize(words, "10000"), ReadSize(words, "10"), .. new byte[12]];
        WriteUInt32BigEndian(data.AsSpan(4), latitude);
        WriteUInt32BigEndian(data.AsSpan(8), longitude);
        WriteUInt32BigEndian(data.AsSpan(12), (uint)altitude);
        return data;
    }

    /// <summary>Null for data that has no such text.</summary>
    public static string? Write(byte[] data)
    {
        if (data is not [0, ..] || data.Length != 16)
        {
            return null;
        }

        string?[] words =
        [
            WriteAngle(ReadUInt32BigEndian(data.AsSpan(4)), 90, 'N', 'S'),
            WriteAngle(ReadUInt32BigEndian(data.AsSpan(8)), 180, 'E', 'W'),
            Metres(ReadUInt32BigEndian(data.AsSpan(12)) - Spheroid),
            .. data[1..4].Select(WriteSize),
        ];
        return words.Contains(null) ? null : string.Join(' ', words);
    }

    private static uint ReadAngle(Queue<string> words, int most, string positive, string negative)
    {
        List<string> parts = [];
        while (parts.Count < 3 && words.TryPeek(out var part) && char.IsAsciiDigit(part[0]))
        {
            parts.Add(words.Dequeue());
        }

        var side = words.TryDequeue(out var word) ? word.ToUpperInvariant() : "";
        var angle = parts.Count == 0 ? long.MaxValue
            : (RecordText.Number(parts[0], (uint)most) * Degree)
                + (RecordText.Number(parts.ElementAtOrDefault(1) ?? "0", 59) * 60_000L)
                + (long)(Fraction(parts.ElementAtOrDefault(2) ?? "0", 0, 59.999m) * 1000);
        return angle <= most * Degree && (side == positive || side == negative)
            ? (uint)(Equator + (side == positive ? angle : -angle))
            : throw new FormatException($"expected at most {most} degrees, optional minutes and seconds, and {positive} or {negative}");
    }

    private static string? WriteAngle(uint value, int most, char positive, char negative) =>
        Math.Abs(value - Equator) is var angle && angle <= most * Degree
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{angle / Degree} {angle / 60_000 % 60} {angle % 60_000 / 1000m:0.000} {(value >= Equator ? positive : negative)}")
            : null;

    // One digit and a power of ten, in centimetres.
    private static byte ReadSize(Queue<string> words, string otherwise)
    {
        var (digit, exponent) = (Centimetres(words.TryDequeue(out var word) ? word : otherwise, 0, 90_000_000), 0);
        while (digit > 9)
        {
            (digit, exponent) = (digit / 10, exponent + 1);
        }

        return (byte)(((int)digit << 4) | exponent);
    }

    private static string? WriteSize(byte size) => size == 0 || (size >> 4 is >= 1 and <= 9 && (size & 0xf) <= 9)
        ? Metres((size >> 4) * (long)Math.Pow(10, size & 0xf))
        : null;

    private static string Metres(long centimetres) => string.Create(CultureInfo.InvariantCulture, $"{centimetres / 100m:0.##}m");

    private static long Centimetres(string word, decimal least, decimal most) => (long)(Fraction(word.TrimEnd('m', 'M'), least, most) * 100);

    private static decimal Fraction(string word, decimal least, decimal most) =>
        decimal.TryParse(word, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        && number >= least && number <= most
            ? number
            : throw new FormatException(
                string.Create(CultureInfo.InvariantCulture, $"expected a number from {least} to {most}, found \"{word}\""));
}
