using System.Text.RegularExpressions;

namespace SwarmNet.Grammar.Labels;

/// <summary>A label whose value is a <see cref="DurationText"/>. Values are rounded up to whole milliseconds.</summary>
/// <param name="name">The full name.</param>
/// <param name="least">The lowest value; not negative.</param>
/// <param name="most">The highest value.</param>
public sealed partial class DurationLabel(string name, TimeSpan least, TimeSpan most) : LabelDefinition(name)
{
    private static readonly string[] s_examples = ["90s", "1h30m", "7d"];

    /// <inheritdoc/>
    public override string TypeName => "duration";

    /// <inheritdoc/>
    public override string Expected => (AcceptsNever ? "never, or " : "") + (least > TimeSpan.Zero
        ? $"a time from {InOneUnit(least, withDays: true)} to {InOneUnit(most, withDays: true)}, such as {Examples}"
        : $"a time such as {Examples}, of at most {InOneUnit(most, withDays: true)}");

    /// <summary>The word <c>never</c> is a value too, and reads as null.</summary>
    internal bool AcceptsNever { get; init; }

    /// <summary>
    /// Values are rounded up to whole seconds, and earlier releases read only one number with <c>s</c>, <c>m</c> or <c>h</c>.
    /// </summary>
    internal bool IsInSeconds { get; init; }

    /// <summary>Only values that are within the limits.</summary>
    private string Examples => s_examples.Where(Accepts).ToList() switch
    {
        [] => InOneUnit(most, withDays: true),
        [var one] => one,
        var some => $"{string.Join(", ", some.SkipLast(1))} or {some[^1]}",
    };

    /// <inheritdoc/>
    public override bool Accepts(string text) => Parse(text) is not null || (AcceptsNever && text == "never");

    /// <inheritdoc/>
    public override string Portable(string text) =>
        Parse(text) is { } time && !(IsInSeconds ? OneUnit() : WholeUnits()).IsMatch(text) ? InOneUnit(time, withDays: false) : text;

    /// <summary>The value; null if the label is absent.</summary>
    /// <exception cref="FormatException">It has a wrong value.</exception>
    public TimeSpan? Read(IDictionary<string, string>? labels) => Parse(CheckedTextIn(labels));

    /// <summary>The value, or the default if the label is absent or was stored with a wrong value; null if there is neither.</summary>
    public TimeSpan? ReadOrDefault(IDictionary<string, string>? labels) => Parse(TextIn(labels)) ?? Parse(Default);

    internal override FormatException Wrong(string text) => Wrong(Name, text, Expected + ",");

    private static string InOneUnit(TimeSpan time, bool withDays) => time.Ticks switch
    {
        var ticks when withDays && ticks % TimeSpan.TicksPerDay == 0 => $"{time.Days}d",
        var ticks when ticks % TimeSpan.TicksPerHour == 0 => $"{ticks / TimeSpan.TicksPerHour}h",
        var ticks when ticks % TimeSpan.TicksPerMinute == 0 => $"{ticks / TimeSpan.TicksPerMinute}m",
        var ticks when ticks % TimeSpan.TicksPerSecond == 0 => $"{ticks / TimeSpan.TicksPerSecond}s",
        var ticks => $"{ticks / TimeSpan.TicksPerMillisecond}ms",
    };

    private TimeSpan? Parse(string? text)
    {
        if (text is null || !DurationText.TryParse(text, out var time) || time < least || time > most)
        {
            return null;
        }

        var step = IsInSeconds ? TimeSpan.TicksPerSecond : TimeSpan.TicksPerMillisecond;
        return TimeSpan.FromTicks(time.Ticks + Math.Min((step - (time.Ticks % step)) % step, (most - time).Ticks));
    }

    // The two forms that release 6700f8a reads.
    [GeneratedRegex(@"\A[0-9]+[smh]\z")]
    private static partial Regex OneUnit();

    [GeneratedRegex(@"\A(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})\z")]
    private static partial Regex WholeUnits();
}
