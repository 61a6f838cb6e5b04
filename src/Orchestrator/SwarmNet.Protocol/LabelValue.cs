using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Protocol;

/// <summary>Reads the labels <c>swarmnet.*</c>, which say what Docker's API has no field for. One that is absent reads as null.</summary>
/// <remarks>Each throws a <see cref="FormatException"/> that names the label, its value and what would be right.</remarks>
public static partial class LabelValue
{
    /// <summary>Whole days, hours, minutes, seconds and milliseconds, such as <c>90s</c>, <c>1h30m</c> or <c>7d</c>, or <c>0</c>; from zero to <paramref name="most"/>.</summary>
    public static TimeSpan? Duration(IDictionary<string, string>? labels, string name, TimeSpan most)
    {
        if (Find(labels, name) is not { } text)
        {
            return null;
        }

        var parts = DurationParts().Match(text);
        var milliseconds = parts.Groups["count"].Captures.Zip(parts.Groups["unit"].Captures, static (count, unit) =>
            double.Parse(count.Value, CultureInfo.InvariantCulture) * unit.Value switch { "ms" => 1, "s" => 1000, "m" => 60_000, "h" => 3_600_000, _ => 86_400_000 }).Sum();
        return parts.Success && milliseconds <= most.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw Wrong(name, text, $"a time such as 90s, 1h30m or 7d, of at most {Say(most)},");
    }

    /// <summary>A whole number from <paramref name="least"/> to <paramref name="most"/>.</summary>
    public static int? Count(IDictionary<string, string>? labels, string name, int least, int most) => Find(labels, name) is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count >= least && count <= most ? count
        : throw Wrong(name, text, $"a whole number from {least} to {most}");

    /// <summary>One of two or more words.</summary>
    public static string? Word(IDictionary<string, string>? labels, string name, params string[] words) => Find(labels, name) is not { } text ? null
        : words.Contains(text) ? text
        : throw Wrong(name, text, $"{string.Join(", ", words[..^1])} or {words[^1]}");

    /// <summary>A part of a label that is a prefix (CIDR) without host bits, and with IPv4 in its usual four numbers; null for anything else.</summary>
    public static IPNetwork? Prefix(string text) => text.Split('/') is [var written, _] && IPNetwork.TryParse(text, out var prefix) && IPAddress.TryParse(written, out var address)
        && (written.Contains(':', StringComparison.Ordinal) ? address is { ScopeId: 0, IsIPv4MappedToIPv6: false } && address.Equals(prefix.BaseAddress) : written == prefix.BaseAddress.ToString())
            ? prefix
            : null;

    /// <summary>The error of a label that has another form.</summary>
    public static FormatException Wrong(string name, string text, string expected) => new($"the label {name} is {TemplateText.Quote(text)}, where {expected} is expected");

    private static string? Find(IDictionary<string, string>? labels, string name) => labels is not null && labels.TryGetValue(name, out var text) ? text : null;

    private static string Say(TimeSpan time) => time.Ticks % TimeSpan.TicksPerDay == 0 ? $"{time.Days}d" : time.Ticks % TimeSpan.TicksPerHour == 0 ? $"{(long)time.TotalHours}h" : $"{(long)time.TotalSeconds}s";

    [GeneratedRegex(@"^(0|((?<count>[0-9]{1,12})(?<unit>ms|s|m|h|d)){1,5})\z")]
    private static partial Regex DurationParts();
}
