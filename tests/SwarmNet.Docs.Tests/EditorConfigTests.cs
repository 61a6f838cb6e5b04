using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>A rule of <c>.editorconfig</c> for a folder that was renamed, such as the purity rule, is off without any message.</summary>
public sealed class EditorConfigTests
{
    [Test]
    public void Every_path_that_a_section_names_has_files()
    {
        string[] paths = [.. File.ReadLines(Path.Combine(Package.Repository, ".editorconfig"))
            .Where(line => line is ['[', .., ']'] && line.Contains('/')).SelectMany(line => Alternatives(line[1..^1].TrimStart('/')))];
        string[] files = [.. paths.Select(path => path.Split('/')[0]).Distinct()
            .Select(top => top.Contains('*') ? Package.Repository : Path.Combine(Package.Repository, top)).Where(Directory.Exists)
            .SelectMany(top => Directory.EnumerateFiles(top, "*", SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Package.Repository, file)).Where(file => !Regex.IsMatch(file, "/(bin|obj)/"))];

        Assert.That(paths, Is.Not.Empty);
        Assert.That(paths.Where(path => !files.Any(Pattern(path).IsMatch)), Is.Empty, "these match no file: correct them in .editorconfig");
    }

    private static IEnumerable<string> Alternatives(string glob) => Regex.Match(glob, @"\{([^{}]*)\}") is { Success: true } braces
        ? braces.Groups[1].Value.Split(',')
            .SelectMany(one => Alternatives(glob[..braces.Index] + one + glob[(braces.Index + braces.Length)..]))
        : [glob];

    private static Regex Pattern(string glob) =>
        new($"^{Regex.Escape(glob).Replace(@"\*\*", ".*", StringComparison.Ordinal).Replace(@"\*", "[^/]*", StringComparison.Ordinal)}$");
}
