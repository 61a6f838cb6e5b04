using System.Globalization;

namespace SwarmNet.Cli.Formatting;

/// <summary>Times of the API for people.</summary>
internal static class PrettyTime
{
    /// <summary>The nearest time there is: one node's nonsense must not cost a list of all.</summary>
    public static DateTimeOffset OfUnixSeconds(long seconds) =>
        DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds, DateTimeOffset.MinValue.ToUnixTimeSeconds(), DateTimeOffset.MaxValue.ToUnixTimeSeconds()));

    /// <summary>An RFC 3339 time; the earliest time there is for any other text.</summary>
    public static DateTimeOffset Parse(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : default;

    /// <summary>An RFC 3339 time as Docker's <c>--pretty</c> prints it: <c>2026-11-21 01:08:21.224204036 +0000 utc</c>.</summary>
    public static string Format(string time) => GoFormat(time).ToLowerInvariant();

    /// <summary>Go's Time.String() of a UTC time.</summary>
    public static string GoFormat(string time)
    {
        if (!time.EndsWith('Z') || time.Length < 20)
        {
            return time;
        }

        // Text surgery: .NET's ticks are too coarse for nanoseconds.
        return $"{time[..10]} {time[11..^1]} +0000 UTC";
    }

    /// <summary>The same of whole seconds.</summary>
    public static string GoFormat(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss +0000 UTC", CultureInfo.InvariantCulture);

    /// <summary>Such as <c>5 minutes ago</c>.</summary>
    public static string Ago(DateTimeOffset time, DateTimeOffset now) => Humanize.Duration(now - time) + " ago";

    /// <summary>The time as the API writes it; empty for none.</summary>
    public static string Rfc3339(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture) ?? "";
}
