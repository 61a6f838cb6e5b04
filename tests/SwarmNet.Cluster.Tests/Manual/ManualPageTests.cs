using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests;

/// <summary>Runs the manual's blocks that are marked <c>run</c>. <see cref="PackageTests"/> runs the install and upgrade pages.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable]
public sealed partial class ManualPageTests
{
    [Test]
    public async Task The_quick_start_serves_a_request_and_a_project_survives_a_host()
    {
        // The commands run as written, except that the lab has a name of its own.
        const string Prelude = """
            set -eux
            binary=$1 lab=$2
            cd "$3"
            TMPDIR=$(mktemp -d)
            export TMPDIR
            trap 'rm -rf "$TMPDIR"' EXIT
            swarm() { "$binary" "$1" "$2" --name "$lab" "${@:3}"; }

            """;
        var name = $"t{Environment.ProcessId % 100_000}-quick";
        try
        {
            string[] arguments = ["-c", Prelude + Commands("guides/quick-start.md"), "bash", LabHarness.Binary, name, LabHarness.Repository];
            var output = (await CommandResult.RunAsync("bash", arguments, 600)).Ok().Output;
            Assert.That(output, Does.Match("Hello from [0-9a-f]{12}").And.Match(@"(?s)(Written by \w+\n).*\1"));
        }
        finally
        {
            await CommandResult.RunAsync(LabHarness.Binary, ["lab", "down", "--name", name]);
        }
    }

    [Test]
    [Category("Long")]
    public async Task The_high_availability_page_builds_a_swarm_that_survives_its_leader()
    {
        await using var lab = await LabHarness.UpAsync(5, "manual");
        var token = "";
        foreach (var line in Commands("reference/high-availability.md").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var words = line.Replace("192.0.2.", "10.77.0.").Replace("TOKEN", token).Split(' ');
            var output = (await lab.OnAsync(words[0].TrimEnd('$'), words[1..])).Ok().Text;
            token = output.StartsWith("SWMTKN-", StringComparison.Ordinal) ? output : token;
        }

        string[] managers = ["node1", "node2", "node3"];
        var nodes = await lab.SwarmAsync("node1", "node", "ls", "--filter", "role=worker", "--format", "{{.Hostname}} {{.Status}}");
        Assert.That(nodes.Ok().Lines, Is.EquivalentTo(new[] { "node4 Ready", "node5 Ready" }));
        var leader = await lab.LeaderAsync(managers);
        await lab.KillAsync(leader);
        var survivor = managers.First(manager => manager != leader);
        await LabHarness.UntilAsync(
            async () => (await lab.SwarmAsync(survivor, "node", "update", "--label-add", "written=yes", survivor)).ExitCode == 0,
            "a surviving manager accepts a change");
    }

    private static string Commands(string page) => string.Concat(
        RunBlock().Matches(File.ReadAllText(Path.Combine(LabHarness.Repository, "docs", page))).Select(block => block.Groups[1].Value));

    [GeneratedRegex("^```(?:sh|console) run\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex RunBlock();
}
