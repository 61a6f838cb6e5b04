using System.Globalization;
using System.Text.RegularExpressions;
using SwarmNet.Testing;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>Generated sequences have the same effects in Docker Engine and SwarmNet, apart from <c>differences.txt</c>.</summary>
[Category("Kernel")]
[Category("Peers")]
[Parallelizable]
[Category("Long")]
internal sealed class GeneratedTests
{
    // Bounds the search for a pattern that few sequences match.
    private const int MaxSeeds = 1_000_000;

    /// <summary>The oracle is the installed Docker Engine, which needs no download and does not change under the test.</summary>
    /// <remarks>The single seeds reach rare cases: an image filter, a used-up restart policy, and two sources of one volume.</remarks>
    [Test]
    public Task Fixed_sequences_have_the_same_effects() => new DifferentialRun("dockerd", Setting("SWARMNET_SHRINKS", 3))
        .RunAsync(Sequences([.. Enumerable.Range(1, 20), 335, 472, 553]), pairs: 1);

    /// <summary>
    /// <c>SWARMNET_SEQUENCES</c> is their number, and <c>SWARMNET_MATCHING</c> a regular expression that their text must match.
    /// <c>SWARMNET_STEPS</c> gives one instead, as a failure prints it.
    /// </summary>
    [Test]
    public async Task New_sequences_have_the_same_effects_as_in_a_recent_Docker()
    {
        var dockerd = await RecentDocker.CommandAsync();
        var wanted = new Regex(Environment.GetEnvironmentVariable("SWARMNET_MATCHING") ?? "");
        List<(string, IReadOnlyList<Step>)> sequences = Environment.GetEnvironmentVariable("SWARMNET_STEPS") is { Length: > 0 } given
            ? [.. given.Split(";;").Select(steps => ("SWARMNET_STEPS", Step.ParseAll(steps)))]
            : [.. Sequences(Enumerable.Range(TestSeed.Next(), MaxSeeds)).Where(one => wanted.IsMatch(string.Join("; ", one.Steps)))
                .Take(Setting("SWARMNET_SEQUENCES", 500))];
        Assert.That(sequences, Is.Not.Empty, "No sequence matches SWARMNET_MATCHING.");

        // A pair of hosts mostly waits.
        await new DifferentialRun(dockerd, Setting("SWARMNET_SHRINKS", 3)).RunAsync(sequences, pairs: 4);
    }

    [Test]
    public async Task Each_example_shows_its_known_difference()
    {
        var examples = KnownDifferences.Rules.Where(rule => rule.Kind == "example").ToList();
        var run = new DifferentialRun(await RecentDocker.CommandAsync(), Setting("SWARMNET_SHRINKS", 3));
        await run.RunAsync(examples.Select(example => (example.Reason, Step.ParseAll(example.Pattern))), pairs: 2);
        Assert.That(string.Join('\n', examples.Select(example => example.Reason).Except(run.Shown)), Is.Empty, "These were not seen.");
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private static IEnumerable<(string Name, IReadOnlyList<Step> Steps)> Sequences(IEnumerable<int> seeds) =>
        seeds.Select(seed => ($"seed {seed}", SequenceGenerator.Generate(seed)));
}
