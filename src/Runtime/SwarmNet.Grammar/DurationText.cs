using System.Buffers;
using System.Globalization;
using System.Text;

namespace SwarmNet.Grammar;

/// <summary>
/// Durations as Go's <c>time.ParseDuration</c> reads them, such as <c>1h30m0.5s</c>, with the further unit <c>d</c> of 24 hours.
/// </summary>
public static class DurationText
{
    private const long Microsecond = 1000;
    private const long Millisecond = 1000 * Microsecond;
    private const long Second = 1000 * Millisecond;
    private const long Minute = 60 * Second;
    private const long Hour = 60 * Minute;

    private static readonly SearchValues<char> s_number = SearchValues.Create("0123456789.");

    /// <summary>The duration in nanoseconds.</summary>
    /// <exception cref="FormatException">The text is not a duration, or exceeds 64 bits (292 years). The message is Go's.</exception>
    public static long Parse(string text) =>
        Read(text, long.MaxValue, out var nanoseconds) is { } error
            ? throw new FormatException($"time: {error} \"{text}\"") : (long)nanoseconds;

    /// <summary>Reads any duration that a <see cref="TimeSpan"/> can hold, truncated to its ticks of 100 ns.</summary>
    public static bool TryParse(string text, out TimeSpan duration)
    {
        var isValid = Read(text, (Int128)(long.MaxValue - 1) * TimeSpan.NanosecondsPerTick, out var nanoseconds) is null;
        duration = isValid ? TimeSpan.FromTicks((long)(nanoseconds / TimeSpan.NanosecondsPerTick)) : default;
        return isValid;
    }

    /// <summary>The duration as Go's <c>Duration.String</c> writes it, so without days.</summary>
    public static string Format(long nanoseconds)
    {
        if (nanoseconds == 0)
        {
            return "0s";
        }

        var sign = nanoseconds < 0 ? "-" : "";
        var value = Math.Abs((decimal)nanoseconds);
        if (value < Second)
        {
            var (unit, name) = value < Microsecond ? (1m, "ns") : value < Millisecond ? (Microsecond, "µs") : (Millisecond, "ms");
            return string.Create(CultureInfo.InvariantCulture, $"{sign}{value / unit:0.######}{name}");
        }

        var result = new StringBuilder(sign);
        var hours = (long)(value / Hour);
        var minutes = (long)(value % Hour / Minute);
        if (hours > 0)
        {
            result.Append(CultureInfo.InvariantCulture, $"{hours}h");
        }

        if (hours > 0 || minutes > 0)
        {
            result.Append(CultureInfo.InvariantCulture, $"{minutes}m");
        }

        return result.Append(CultureInfo.InvariantCulture, $"{value % Minute / Second:0.#########}s").ToString();
    }

    /// <summary>Returns null, or the start of Go's error message.</summary>
    private static string? Read(ReadOnlySpan<char> text, Int128 most, out Int128 total)
    {
        const string Invalid = "invalid duration";
        total = 0;
        var isNegative = text is ['-', ..];
        text = text is ['-' or '+', .. var unsigned] ? unsigned : text;
        if (text is "0" or "")
        {
            return text.IsEmpty ? Invalid : null;
        }

        // Two's complement has one more negative value.
        most += isNegative ? 1 : 0;
        while (!text.IsEmpty)
        {
            var whole = Take(ref text, text.IndexOfAnyExceptInRange('0', '9'));
            ReadOnlySpan<char> fraction = [];
            if (text is ['.', ..])
            {
                text = text[1..];
                fraction = Take(ref text, text.IndexOfAnyExceptInRange('0', '9'));
            }

            Int128 count = 0;
            if (whole.IsEmpty ? fraction.IsEmpty : !Int128.TryParse(whole, CultureInfo.InvariantCulture, out count) || count > most + 1)
            {
                return Invalid;
            }

            var name = Take(ref text, text.IndexOfAny(s_number));
            if (UnitOf(name) is not { } unit)
            {
                return name.IsEmpty ? "missing unit in duration" : $"unknown unit \"{name}\" in duration";
            }

            total += (count * unit) + Share(fraction, unit);
            if (total > most)
            {
                return Invalid;
            }
        }

        total = isNegative ? -total : total;
        return null;
    }

    /// <summary>Cuts off the characters before <paramref name="end"/>, or all of them if it is negative.</summary>
    private static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> text, int end)
    {
        var taken = end < 0 ? text : text[..end];
        text = text[taken.Length..];
        return taken;
    }

    private static long? UnitOf(ReadOnlySpan<char> name) => name switch
    {
        "ns" => 1,
        "us" or "\u00b5s" or "\u03bcs" => Microsecond,
        "ms" => Millisecond,
        "s" => Second,
        "m" => Minute,
        "h" => Hour,
        "d" => 24 * Hour,
        _ => null,
    };

    /// <summary>
    /// The nanoseconds that the decimals of a unit stand for. Go computes them in floating point, and this rounds the same way.
    /// </summary>
    private static long Share(ReadOnlySpan<char> decimals, long unit)
    {
        var (numerator, scale) = (0L, 1.0);
        foreach (var digit in decimals)
        {
            if (numerator > (long.MaxValue - (digit - '0')) / 10)
            {
                break;
            }

            (numerator, scale) = ((numerator * 10) + (digit - '0'), scale * 10);
        }

        return (long)(numerator * (unit / scale));
    }
}
