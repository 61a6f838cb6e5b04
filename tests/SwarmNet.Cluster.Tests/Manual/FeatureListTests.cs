using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests;

/// <summary><c>tests/features.txt</c> gives each feature of the manual's index a journey in a lab that CI runs.</summary>
[Parallelizable]
public sealed partial class FeatureListTests
{
    private static readonly string[] s_parts = ["Start", "Production", "Workloads", "Networking", "Troubleshooting"];

    /// <summary>These pages describe no feature of their own.</summary>
    private static readonly string[] s_overviews = ["guides/libraries.md", "reference/requirements.md"];

    private static IEnumerable<string[]> Rows => File.ReadLines(Path.Combine(LabHarness.Repository, "tests", "features.txt"))
        .Where(line => line is not ("" or ['#', ..])).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    [Test]
    public void Every_feature_of_the_index_has_a_line()
    {
        var pages = File.ReadLines(Path.Combine(LabHarness.Repository, "docs", "README.md"))
            .Where(line => line is [>= '1' and <= '9', ..] || s_parts.Any(part => line.StartsWith($"| {part} |", StringComparison.Ordinal)))
            .SelectMany(line => Page().Matches(line)).Select(match => match.Groups[1].Value).Distinct();

        Assert.That(Rows, Has.All.Length.EqualTo(4));
        Assert.That(Rows.Select(row => row[0]), Is.EquivalentTo(pages));
        Assert.That(Rows.Where(row => row[1] == "-").Select(row => row[0]), Is.EquivalentTo(s_overviews));
    }

    [Test]
    public void Every_journey_is_a_lab_test_that_is_not_long()
    {
        var names = TestTree.NamesIn("Kernel").Except(TestTree.NamesIn("Long")).ToList();
        var journeys = Rows.Where(row => row[1] != "-").SelectMany(row => row[1].Split(','));

        Assert.That(journeys.Where(journey => !names.Exists(name => name.Contains(journey, StringComparison.Ordinal))), Is.Empty);
    }

    [GeneratedRegex(@"\]\(([a-z]+/[a-z-]+\.md)[)#]")]
    private static partial Regex Page();
}
