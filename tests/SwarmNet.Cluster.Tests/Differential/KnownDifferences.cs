using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using SwarmNet.Cluster.Tests.Differential.Generated;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>The list <c>differences.txt</c>, whose head describes it.</summary>
internal static class KnownDifferences
{
    private const string OldDocker = "[20.10]";

    private static readonly ConcurrentDictionary<string, Regex> s_patterns = [];

    public static IReadOnlyList<Rule> Rules { get; } = [.. Parse(File.ReadLines(ComparedEngine.PathOf("differences.txt")))];

    /// <summary>The reasons that the manual has too.</summary>
    public static IEnumerable<string> InManual => Rules.Where(rule => rule.Section == "[manual]").Select(rule => rule.Reason).Distinct();

    /// <summary>Whether a rule of the kind <c>case</c>, <c>scenario</c> or <c>invalid</c> matches the text.</summary>
    public static bool Has(string kind, string text) => Rules.Any(rule => rule.Kind == kind && IsWhole(rule.Pattern, text));

    /// <summary>The rule that explains a difference of a generated sequence; null if none does.</summary>
    /// <param name="kind"><c>differs</c> or <c>diverges</c>.</param>
    /// <param name="difference">The difference.</param>
    /// <param name="earlier">The text of each step before the difference's.</param>
    /// <param name="isDockerOld">Whether the rules for Docker 20.10 count.</param>
    public static Rule? Explain(string kind, Difference difference, IReadOnlyList<string> earlier, bool isDockerOld)
    {
        var text = $"{difference.Key}: {Value(difference.Docker)} => {Value(difference.Ours)}";
        var step = Difference.TextOf(difference.Step, difference.IsRefused);
        return Rules.FirstOrDefault(rule => rule.Kind == kind && (isDockerOld || rule.Section != OldDocker) && IsWhole(rule.Pattern, text)
            && rule.Conditions.All(condition => condition.Split(' ', 2) switch
            {
                ["at", var words] => IsStep(words, step),
                ["after", var words] => earlier.Append(step).Any(one => IsStep(words, one)),
                ["saying", var words] => PatternOf(words).IsMatch(difference.Docker + difference.Ours),
                ["new"] => difference.IsNew,
                _ => throw new FormatException($"differences.txt has the unknown condition \"{condition}\"."),
            }));

        static string Value(string value) =>
            value.StartsWith(Difference.Refused, StringComparison.Ordinal) ? string.Join(' ', value.Split(' ').Take(2)) : value;
    }

    private static bool IsStep(string words, string step) => words.Split(' ') is var all
        && IsWhole(all[0], step.Split(' ')[0]) && all[1..].All(word => PatternOf(word).IsMatch(step));

    private static bool IsWhole(string pattern, string text) => PatternOf($"^(?:{pattern})$").IsMatch(text);

    private static Regex PatternOf(string pattern) => s_patterns.GetOrAdd(pattern, text => new Regex(text));

    private static IEnumerable<Rule> Parse(IEnumerable<string> lines)
    {
        var (section, reason) = ("", "");
        Dictionary<string, string> names = [];
        foreach (var line in string.Join('\n', lines).Replace("\n    :: ", " :: ", StringComparison.Ordinal).Split('\n'))
        {
            var text = names.Aggregate(line.Trim(), (rest, name) => rest.Replace(name.Key, $"(?:{name.Value})", StringComparison.Ordinal));
            if (line is ['{', ..])
            {
                names[text.Split(" = ")[0]] = text.Split(" = ")[1];
            }
            else if (line is ['[', ..])
            {
                section = line;
            }
            else if (line is [' ', ..] && text.Split(" :: ") is var parts && parts[0].Split(' ', 2) is [var kind, var pattern])
            {
                yield return new Rule(section, reason, kind, pattern, parts[1..]);
            }
            else if (line is [not '#', ..])
            {
                reason = line;
            }
        }
    }

    internal sealed record Rule(string Section, string Reason, string Kind, string Pattern, string[] Conditions);
}
