using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Grammar;

namespace SwarmNet.EngineApi.Json;

/// <summary>Times and durations as Docker's API writes them: RFC 3339 with as many of nine decimals as are needed, and integer nanoseconds.</summary>
internal static class GoTime
{
    /// <summary>Go's zero time, also what an unset timestamp reads as.</summary>
    public const string Zero = "0001-01-01T00:00:00Z";

    private const long NanosPerSecond = 1_000_000_000;
    private const long UnixMin = -62135596800;
    private const long UnixMax = 253402300799;

    /// <summary>The time, for example <c>2026-11-21T00:31:45.74572324Z</c>.</summary>
    public static string Format(Timestamp? time) => time is null ? Zero : Format(time, trimmed: true);

    /// <summary>The time with all nine decimals (Go <c>jsonmessage.RFC3339NanoFixed</c>), as in log lines.</summary>
    public static string FormatFixed(Timestamp? time) => Format(time ?? new Timestamp(), trimmed: false);

    /// <summary>The time for a declared answer. One that is unset or out of range is Go's zero time.</summary>
    public static DateTimeOffset ToTime(this Timestamp? time) =>
        time is { Seconds: >= UnixMin and <= UnixMax, Nanos: >= 0 and < (int)NanosPerSecond } ? time.ToDateTimeOffset() : default;

    /// <summary>The time of the clock.</summary>
    public static string Format(DateTimeOffset time) => Format(Timestamp.FromDateTimeOffset(time), trimmed: true);

    /// <summary>Nanoseconds of a duration; 0 when unset.</summary>
    public static long Nanoseconds(Duration? duration) =>
        duration is null ? 0 : unchecked((duration.Seconds * NanosPerSecond) + duration.Nanos);

    /// <summary>Nanoseconds since the Unix epoch.</summary>
    public static long UnixNanoseconds(Timestamp time) => unchecked((time.Seconds * NanosPerSecond) + time.Nanos);

    /// <summary>The duration of that many nanoseconds.</summary>
    public static Duration Duration(long nanoseconds) =>
        new() { Seconds = nanoseconds / NanosPerSecond, Nanos = (int)(nanoseconds % NanosPerSecond) };

    /// <summary>Reads Docker's <c>seconds[.nanoseconds]</c> since the epoch, or an RFC 3339 time; false for anything else.</summary>
    public static bool TryParse(string text, out Timestamp time)
    {
        time = new Timestamp();
        var dot = text.IndexOf('.', StringComparison.Ordinal);
        var whole = dot < 0 ? text : text[..dot];
        if (long.TryParse(whole, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seconds))
        {
            var fraction = dot < 0 ? "" : text[(dot + 1)..];
            if (seconds is < UnixMin or > UnixMax || fraction.Length > 9 || fraction.AsSpan().ContainsAnyExceptInRange('0', '9'))
            {
                return false;
            }

            time.Seconds = seconds;
            time.Nanos = fraction.Length == 0 ? 0 : int.Parse(fraction.PadRight(9, '0'), CultureInfo.InvariantCulture);
            return true;
        }

        if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment))
        {
            return false;
        }

        time = Timestamp.FromDateTimeOffset(moment);
        return true;
    }

    /// <summary>As <see cref="TryParse(string, out Timestamp)"/>, or a Go duration such as <c>1h30m</c>, which is so long before <paramref name="now"/>.</summary>
    public static bool TryParse(string text, DateTimeOffset now, out DateTimeOffset time)
    {
        var isExact = TryParse(text, out Timestamp exact);
        var isDuration = TryParseDuration(text, out var duration);
        time = isExact ? exact.ToDateTimeOffset() : now - duration;
        return isExact || isDuration;
    }

    /// <summary>Whether the text is read as a date although it does not start with a year, as <c>10:30</c> and <c>1/2</c> are.</summary>
    public static bool IsLooseDate(string text) => text.TrimStart('+', '-').Any(one => one != '.' && !char.IsAsciiDigit(one))
        && !(text.Length > 4 && text[4] == '-' && text[..4].All(char.IsAsciiDigit)) && TryParse(text, out Timestamp _);

    /// <summary>Reads Go's durations, for example <c>1h30m</c> or <c>1.5h</c>; false for anything else, and for more than a hundred years.</summary>
    public static bool TryParseDuration(string text, out TimeSpan duration)
    {
        // A sign, or "0" without a unit, makes it a Unix time.
        var isValid = DurationText.TryParse(text, out duration) && text is not ("0" or ['+' or '-', ..]) && duration.Days < 36525;
        duration = isValid ? duration : default;
        return isValid;
    }

    private static string Format(Timestamp time, bool trimmed)
    {
        if (time.Seconds is < UnixMin or > UnixMax)
        {
            return Zero;
        }

        Span<char> digits = stackalloc char[11];
        time.Nanos.TryFormat(digits, out var length, "D9", CultureInfo.InvariantCulture);
        ReadOnlySpan<char> fraction = trimmed ? digits[..length].TrimEnd('0') : digits[..length];
        return string.Create(
            CultureInfo.InvariantCulture,
                $"{DateTimeOffset.FromUnixTimeSeconds(time.Seconds):s}{(fraction.IsEmpty ? "" : ".")}{fraction}Z");
    }
}
