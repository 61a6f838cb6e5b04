using System.Net;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol;

/// <summary>Reads the labels <c>swarmnet.*</c>, which say what Docker's API has no field for. One that is absent reads as null.</summary>
/// <remarks>Each throws a <see cref="FormatException"/> that names the label, its value and what would be right.</remarks>
public static class LabelValue
{
    /// <summary>
    /// A time such as <c>90s</c>, <c>1.5h</c> or <c>7d</c>, rounded up to milliseconds; from zero to <paramref name="most"/>.
    /// </summary>
    public static TimeSpan? Duration(IDictionary<string, string>? labels, string name, TimeSpan most) =>
        new DurationLabel(name, TimeSpan.Zero, most).Read(labels);

    /// <summary>A whole number from <paramref name="least"/> to <paramref name="most"/>.</summary>
    public static int? Count(IDictionary<string, string>? labels, string name, int least, int most) =>
        new CountLabel(name, least, most).Read(labels);

    /// <summary>One of two or more words.</summary>
    public static string? Word(IDictionary<string, string>? labels, string name, params string[] words) =>
        new WordLabel(name, words).Read(labels);

    /// <summary>A part of a label that is a prefix (CIDR) without host bits, and with IPv4 in its usual four numbers; null for anything else.</summary>
    public static IPNetwork? Prefix(string text) => text.Split('/') is [var written, _] && IPNetwork.TryParse(text, out var prefix) && IPAddress.TryParse(written, out var address)
        && (written.Contains(':', StringComparison.Ordinal) ? address is { ScopeId: 0, IsIPv4MappedToIPv6: false } && address.Equals(prefix.BaseAddress) : written == prefix.BaseAddress.ToString())
            ? prefix
            : null;

    /// <summary>The error of a label that has another form.</summary>
    public static FormatException Wrong(string name, string text, string expected) => LabelDefinition.Wrong(name, text, expected);
}
