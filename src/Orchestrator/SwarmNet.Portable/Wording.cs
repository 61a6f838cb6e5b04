using System.Text.RegularExpressions;

namespace SwarmNet.Manager;

/// <summary>Names, lists and figures as reasons give them.</summary>
internal static partial class Wording
{
    private const int MaxNames = 4;
    private const int MaxText = 1200;

    public static string Plain(string text) => Unprintable().Replace(TaskStatusLimits.Cut(text, MaxText), match => match.Length > 1 ? "" : " ");

    public static string Of<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    /// <summary>A node chooses its host name, and remedies are pasted into shells: for an odd one the id stands.</summary>
    public static string Name(Node node) => node.Description?.Hostname is { } name && Hostname().IsMatch(name) ? name : node.Id;

    /// <summary>A task of slot 0 is named after its node. The first task of a replicated job has that slot before it has a node.</summary>
    public static bool IsNamedBySlot(SwarmTask task) => task.Slot != 0 || task.NodeId.Length == 0;

    /// <summary>One word for a shell.</summary>
    public static string Quoted(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    public static string ServiceOf(SwarmTask task) => task.ServiceAnnotations?.Name ?? task.ServiceId;

    public static string Update(SwarmTask task, string flags) => Update(ServiceOf(task), flags);

    public static string Update(string service, string flags) => $"`swarm service update {flags} {service}`";

    public static string Count(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";

    public static string List(IEnumerable<string> names, int most = 4)
    {
        var all = names.Distinct().OrderBy(name => name.Length).ThenBy(name => name, StringComparer.Ordinal).ToList();
        return all.Count <= most ? string.Join(", ", all) : $"{string.Join(", ", all.Take(most - 1))} and {all.Count - most + 1} more";
    }

    /// <summary><c>a, b and c</c>, or <c>a, b, c and 96 more</c>.</summary>
    public static string Names(IEnumerable<string> names) => names.Distinct().Order(StringComparer.Ordinal).ToList() switch
    {
        [var one] => one,
        { Count: > MaxNames } many => $"{string.Join(", ", many.Take(MaxNames - 1))} and {many.Count - MaxNames + 1} more",
        var few => $"{string.Join(", ", few.SkipLast(1))} and {few[^1]}",
    };

    public static string Bytes(long bytes) => bytes >= 1L << 30 ? $"{bytes / (double)(1L << 30):0.##} GiB" : $"{bytes / (double)(1 << 20):0.#} MiB";

    public static string Span(TimeSpan span) => span.TotalSeconds < 120 ? $"{Math.Max(0, (int)span.TotalSeconds)} s"
        : span.TotalMinutes < 120 ? $"{(int)span.TotalMinutes} min"
        : span.TotalHours < 48 ? $"{(int)span.TotalHours} h" : $"{(int)span.TotalDays} days";

    // A terminal's control sequence as a whole (ECMA-48 §5.4), or one control or format character.
    [GeneratedRegex(@"\e\[[0-?]*[ -/]*[@-~]|[\p{Cc}\p{Cf}]")]
    private static partial Regex Unprintable();

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,99}\z")]
    private static partial Regex Hostname();
}
