using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>Each command has a row in <c>perf/run.sh sweep</c>, or a reason in <c>perf/unswept.txt</c>.</summary>
public sealed partial class SweepTests
{
    [Test]
    public void The_commands_without_a_row_are_listed_with_their_reasons()
    {
        var rows = Directory.GetFiles($"{Package.Repository}/perf/SwarmNet.Perf.ControlPlane/Sweep")
            .SelectMany(file => Title().Matches(File.ReadAllText(file))).Select(title => title.Groups[1].Value);
        var listed = File.ReadLines($"{Package.Repository}/perf/unswept.txt").Where(line => line.StartsWith(' '))
            .SelectMany(line => line.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));

        Assert.That(listed, Is.EquivalentTo(Commands().Except(rows)));
    }

    /// <summary>Without groups, and without the other names of a command.</summary>
    private static IEnumerable<string> Commands()
    {
        var all = File.ReadLines($"{Package.Repository}/tests/Surface/commands.txt")
            .Where(line => line.StartsWith("swarm ", StringComparison.Ordinal) && !line.Contains(" -", StringComparison.Ordinal))
            .Select(line => line["swarm ".Length..]).ToHashSet();
        string[] groups = ["container", "image", "system", "swarm", "project"];
        return all.Where(command => !all.Any(other => other.StartsWith(command + " ", StringComparison.Ordinal)))
            .Where(command => command == "version" || !groups.Any(group => all.Contains($"{group} {command}")))
            .Where(command => !OtherName().IsMatch(command));
    }

    [GeneratedRegex("\"([a-z][a-z -]+): ")]
    private static partial Regex Title();

    [GeneratedRegex("^(__.*|images|rmi|container ps|stack up|stack down|.* list|.* remove)$")]
    private static partial Regex OtherName();
}
