using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>The list <c>differences.txt</c>.</summary>
internal static class KnownDifferences
{
    private static readonly (Regex Pattern, string Reason)[] s_lines =
    [
        .. File.ReadLines(ComparedEngine.PathOf("differences.txt")).Where(line => line is not ("" or ['#', ..]))
            .Select(line => line.Split(" :: ")).Select(parts => (new Regex($"^({parts[0]})$", RegexOptions.Singleline), parts[1])),
    ];

    /// <summary>The reasons of the differences from every version of Docker.</summary>
    public static IEnumerable<string> Reasons => s_lines.Select(line => line.Reason).Where(reason => !IsOfOldDocker(reason));

    public static bool Has(string text, bool isDockerOld = true) => ReasonOf(text, isDockerOld) is not null;

    public static string? ReasonOf(string text, bool isDockerOld) =>
        s_lines.FirstOrDefault(line => (isDockerOld || !IsOfOldDocker(line.Reason)) && line.Pattern.IsMatch(text)).Reason;

    private static bool IsOfOldDocker(string reason) => reason.StartsWith("20.10:", StringComparison.Ordinal);
}
