using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests;

/// <summary>
/// Compares the output that a page of the manual shows with what a command has printed. Each line that is shown must be printed, in any
/// order, because services report their progress side by side. A block's commands (<c>$ </c>) and gaps (<c>...</c>) are skipped.
/// </summary>
internal static partial class Guide
{
    public static string Read(string page) => File.ReadAllText(Path.Combine(LabHarness.Repository, "docs", page));

    public static IEnumerable<string> Blocks(string markdown) => OutputBlock().Matches(markdown).Select(block => block.Groups[1].Value);

    /// <summary>The page's only block of output that has these words.</summary>
    public static string Block(string page, string words) =>
        Blocks(Read(page)).Single(block => block.Contains(words, StringComparison.Ordinal));

    public static void AssertPrinted(string block, string printed) =>
        Assert.That(MissingLines(block, printed), Is.Empty, $"the manual shows\n{block}\nbut this was printed:\n{printed}");

    /// <summary>For a command whose answer depends on reports that may still be on their way.</summary>
    public static Task UntilPrintedAsync(string block, Func<Task<string>> command)
    {
        var printed = "";
        return LabHarness.UntilAsync(
            async () =>
            {
                printed = await command();
                return !MissingLines(block, printed).Any();
            },
            $"this is printed:\n{block}", everyMs: 1000, state: () => Task.FromResult(printed));
    }

    private static IEnumerable<string> MissingLines(string block, string printed) => block.Split('\n')
        .Where(line => line is not ("" or "..." or ['$', ' ', ..])).Select(Blur).Except(printed.Split('\n').Select(Blur));

    private static string Blur(string line) => Padding().Replace(Varying().Replace(line.Trim(), "_"), " ");

    [GeneratedRegex("^```(?:text|console)\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex OutputBlock();

    [GeneratedRegex(
        """
        (?<=task\ |id:\ |built\ )[0-9a-z]{12,25}\b | (?<=\.standby-|\.replaced-)[0-9a-f-]+   # IDs
        | \d{4}-\d\d-\d\d\ [\d:]+Z | [\d.]+\ (?:ms|s|min)\b | (?<=standby\ \().*(?=\ old\))  # times
        | [\d.]+(?:[kMG]?B|\ MiB|\ bytes)\b                                                  # sizes
        | (?<=\bnode)\d                                                                      # the scheduler's choices
        | (?<=Hello,\ )[\d.]+ | (?<=visit\ )\d+                                              # the sample's page
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Varying();

    [GeneratedRegex(" +")]
    private static partial Regex Padding();
}
