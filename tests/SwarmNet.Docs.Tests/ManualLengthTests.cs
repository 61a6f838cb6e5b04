using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>The manual stays short. Words are counted as by <c>wc -w</c>.</summary>
public sealed class ManualLengthTests
{
    [Test]
    public void The_guides_have_at_most_15000_words()
    {
        var pages = Regex.Matches(Read("docs/README.md"), @"(?m)^\| (Start|Production|Workloads|Networking|Troubleshooting) .*")
            .SelectMany(row => Regex.Matches(row.Value, @"\(([\w-]+\.md)\)")).Select(link => link.Groups[1].Value).ToList();

        Assert.That(pages, Has.Count.GreaterThan(30));
        Assert.That(pages.Sum(page => Words(Read($"docs/{page}"))), Is.AtMost(15_000), "move exact rules to the reference");
    }

    [Test]
    public void The_README_reaches_HTTPS_in_8_commands_and_1000_words()
    {
        var readme = Read("README.md");
        var commands = Regex.Match(readme, "^```sh run\n(.*?)\n```", RegexOptions.Singleline | RegexOptions.Multiline).Groups[1].Value;

        Assert.That(commands.Split('\n'), Has.Length.AtMost(8).And.Some.Contains("https://"));
        Assert.That(Words(readme), Is.AtMost(1000));
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Package.Repository, path));

    private static int Words(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length;
}
