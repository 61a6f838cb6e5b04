using System.Security;
using System.Text.RegularExpressions;
using Cronos;

namespace SwarmNet.Features.Schedules;

/// <summary>The times of a schedule: five fields of crontab(5), with seconds before them or not; a descriptor such as <c>@hourly</c>; or <c>@every 90m</c>.</summary>
internal sealed partial class Timetable
{
    public const string ZoneLabel = "swarmnet.timezone";

    private const int MaxLength = 200;
    private const string Expected = "five fields such as \"0 3 * * *\", six with seconds first, a word such as @hourly, or @every 90m";

    private readonly CronExpression[] _expressions;
    private readonly TimeSpan _every;

    private Timetable(string text, TimeZoneInfo zone, CronExpression[] expressions, TimeSpan every) =>
        (Rule, Zone, _expressions, _every) = (expressions.Length == 0 ? text : $"{text} ({zone.Id})", zone, expressions, every);

    /// <summary>For people; another rule has another text.</summary>
    public string Rule { get; }

    public TimeZoneInfo Zone { get; }

    /// <summary>Of the label <paramref name="name"/>, which may begin with <c>CRON_TZ=</c> or <c>TZ=</c>. Throws a <see cref="FormatException"/>.</summary>
    public static Timetable Read(IDictionary<string, string> labels, string name)
    {
        var text = labels[name];
        if (text.Length > MaxLength)
        {
            throw new FormatException($"the label {name} has {text.Length} characters, and at most {MaxLength} can be");
        }

        var fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var zone = labels.TryGetValue(ZoneLabel, out var zoneName) ? FindZone(ZoneLabel, zoneName) : null;
        if (fields is [var first, .. var rest] && first.Split('=') is ["CRON_TZ" or "TZ", var prefix])
        {
            (zone, fields) = zone is null ? (FindZone(name, prefix), rest) : throw new FormatException($"the labels {name} and {ZoneLabel} both name a time zone: keep one of the two");
        }

        var timetable = fields is ["@every", var span]
            ? new Timetable($"@every {span}", zone ?? TimeZoneInfo.Utc, [], Interval(name, text, span))
            : new Timetable(string.Join(' ', fields), zone ?? TimeZoneInfo.Utc, Expressions(name, text, fields), default);
        return timetable.After(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch) is null ? throw LabelValue.Wrong(name, text, "a day that exists") : timetable;
    }

    /// <summary>
    /// The first time after <paramref name="time"/>; <c>@every</c> counts from <paramref name="origin"/>. A time of day that daylight saving leaves out is due when the clocks
    /// have been put forward; one that comes twice is due once, unless the hour or minute is a range or an interval.
    /// </summary>
    public DateTimeOffset? After(DateTimeOffset time, DateTimeOffset origin) => _expressions.Length > 0
        ? _expressions.Min(expression => expression.GetNextOccurrence(time, Zone))?.ToUniversalTime()
        : time < origin ? origin : origin.AddTicks((((time - origin).Ticks / _every.Ticks) + 1) * _every.Ticks);

    private static CronExpression[] Expressions(string name, string text, string[] fields)
    {
        try
        {
            return fields switch
            {
                [['@', ..] word] => [CronExpression.Parse(word)],
                { Length: not (5 or 6) } => throw LabelValue.Wrong(name, text, Expected),

                // In a crontab a day of the month and a day of the week mean either; Cronos wants both.
                [.. var time, not ("*" or "?" or "*/1") and var day, var month, not ("*" or "?" or "*/1") and var weekday] =>
                    [Parse([.. time, day, month, "*"]), Parse([.. time, "*", month, weekday])],
                _ => [Parse(fields)],
            };
        }
        catch (Exception e) when (e is CronFormatException or MissingSeedException)
        {
            throw new FormatException($"{LabelValue.Wrong(name, text, Expected).Message}{(e is CronFormatException ? $" ({e.Message})" : "")}", e);
        }

        static CronExpression Parse(string[] fields) => CronExpression.Parse(string.Join(' ', fields), fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
    }

    private static TimeSpan Interval(string name, string text, string span) =>
        LabelValue.Duration(new Dictionary<string, string> { [name] = span }, name, TimeSpan.FromDays(366)) is { TotalSeconds: >= 1 } every ? every
        : throw LabelValue.Wrong(name, text, "a second or more");

    private static TimeZoneInfo FindZone(string label, string name)
    {
        try
        {
            // The name becomes a path. A zone that has been read once would also be found in other capitals, but not by the next leader.
            if (ZoneName().IsMatch(name) && TimeZoneInfo.FindSystemTimeZoneById(name) is var zone && zone.Id == name)
            {
                return zone;
            }
        }
        catch (Exception e) when (e is TimeZoneNotFoundException or InvalidTimeZoneException or SecurityException)
        {
        }

        throw new FormatException(
            $"the label {label} names the time zone {Protocol.Templates.TemplateText.Quote(name)}, which the leader's host does not know: give a name such as Europe/Berlin, and install tzdata on every manager");
    }

    [GeneratedRegex(@"\A[A-Z][A-Za-z0-9_+-]{0,30}(/[A-Za-z0-9_+-]{1,30}){0,2}\z")]
    private static partial Regex ZoneName();
}
