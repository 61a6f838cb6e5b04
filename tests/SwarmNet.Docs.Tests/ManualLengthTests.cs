using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>The README stays short. Words are counted as by <c>wc -w</c>.</summary>
public sealed class ManualLengthTests
{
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
