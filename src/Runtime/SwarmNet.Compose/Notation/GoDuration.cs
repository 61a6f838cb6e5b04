using SwarmNet.Grammar;

namespace SwarmNet.Compose.Notation;

/// <summary>Go's time.Duration: nanoseconds, written like <c>1h30m0.5s</c>.</summary>
public static class GoDuration
{
    /// <summary>Reads a duration as <see cref="DurationText.Parse"/> does; throws <see cref="FormatException"/> with Go's words.</summary>
    public static long Parse(string text) => DurationText.Parse(text);

    /// <summary>Duration.String().</summary>
    public static string Format(long nanoseconds) => DurationText.Format(nanoseconds);
}
