using System.Diagnostics;
using System.Globalization;
using System.Text;
using SwarmNet.Testing;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>Generated sequences have the same effects in Docker Engine and SwarmNet, apart from <c>differences.txt</c>.</summary>
[Category("Kernel")]
[Category("Peers")]
[Parallelizable]
internal sealed class GeneratedTests
{
    // A test's host ends after an hour.
    private const int SequencesPerHost = 250;

    private static readonly TimeSpan s_shortWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(8);

    // With a container that keeps restarting, each attempt waits until its timeouts.
    private static readonly TimeSpan s_maxShrinking = TimeSpan.FromMinutes(2);

    /// <summary>The oracle is the installed Docker Engine, which needs no download and does not change under the test.</summary>
    /// <remarks>The single seeds reach rare cases: an image filter, a used-up restart policy, and two sources of one volume.</remarks>
    [Test]
    public Task Fixed_sequences_have_the_same_effects() => CompareAsync("dockerd", Sequences([.. Enumerable.Range(1, 20), 335, 472, 553]));

    /// <summary><c>SWARMNET_SEQUENCES</c> is their number. <c>SWARMNET_STEPS</c> gives one instead, as a failure prints it.</summary>
    [Test]
    [Category("Long")]
    public async Task New_sequences_have_the_same_effects_as_in_a_recent_Docker()
    {
        var unpack = Path.Combine(LabHarness.Repository, "tests", "tools", "unpack-recent-docker.sh");
        (await CommandResult.RunAsync(unpack, [], 600)).Ok();

        // No step depends on seccomp, and compiling the filter is a large part of Docker's start of a container.
        await CompareAsync(
            Path.Combine(LabHarness.Repository, "artifacts", "unpacked", "docker", "dockerd") + " --seccomp-profile unconfined",
            Environment.GetEnvironmentVariable("SWARMNET_STEPS") is { Length: > 0 } given
                ? given.Split(";;").Select(steps => ("SWARMNET_STEPS", Step.ParseAll(steps)))
                : Sequences(Enumerable.Range(TestSeed.Next(), Setting("SWARMNET_SEQUENCES", 500))));
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private static IEnumerable<(string Name, IReadOnlyList<Step> Steps)> Sequences(IEnumerable<int> seeds) =>
        seeds.Select(seed => ($"seed {seed}", SequenceGenerator.Generate(seed)));

    private static async Task CompareAsync(string dockerd, IEnumerable<(string Name, IReadOnlyList<Step> Steps)> sequences)
    {
        var (kinds, shrinks) = (new HashSet<string>(), Setting("SWARMNET_SHRINKS", 3));
        var (played, failed, shrunk, report) = (0, 0, 0, new StringBuilder());
        List<(Step Step, string Status)> steps = [];
        foreach (var batch in sequences.Chunk(SequencesPerHost))
        {
            await using var runner = await SequenceRunner.StartAsync(dockerd);
            foreach (var (name, sequence) in batch)
            {
                var found = await runner.PlayAsync(sequence, s_shortWait, kinds);
                played++;
                steps.AddRange(runner.Played);

                // A busy machine or a race in Docker can cause a difference once. It counts if it shows again with more time.
                if (found.Count > 0 && shrinks > 0)
                {
                    var first = found[0];
                    var again = await runner.PlayAsync(sequence, s_longWait, kinds);
                    found = again.FindAll(one => found.Exists(old => old.Kind == one.Kind));
                    Say(found.Count == 0 ? $"{name}: seen only once: {first}" : null);
                }

                if (found is [var news, ..])
                {
                    var last = sequence.ToList().FindIndex(step => ReferenceEquals(step, found[^1].Step));
                    IReadOnlyList<Step> shown = [.. sequence.Take(last + 1)];
                    if (!kinds.Contains(news.Kind) && shrunk++ < shrinks)
                    {
                        var shrinking = Stopwatch.StartNew();
                        shown = await Shrinker.ShrinkAsync(shown, async fewer => shrinking.Elapsed < s_maxShrinking
                            && (await runner.PlayAsync(fewer, s_shortWait, kinds)).Exists(one => one.Kind == news.Kind));
                    }

                    var text = $"{name}: SWARMNET_STEPS='{string.Join("; ", shown)}'\n"
                        + string.Concat(found.Select(one => $"  {one.Subject} {one}\n"));
                    failed++;
                    kinds.UnionWith(found.Select(one => one.Kind));
                    report.Append(text);
                    Say(text);
                }

                Say(played % 50 == 0 ? $"{played} sequences, {steps.Count} steps, {failed} with differences" : null);
            }
        }

        var refused = steps.FindAll(one => one.Status.StartsWith(Difference.Refused, StringComparison.Ordinal));
        Say($"{played} sequences, {steps.Count} steps, {refused.Count} of them refused by Docker");
        Assert.That(refused, Has.Count.AtMost(10 + (steps.Count / 2)), $"Docker refuses too much for a test: {refused.FirstOrDefault()}");
        Assert.That(failed, Is.Zero, $"{failed} of {played} sequences differ (Docker => SwarmNet):\n{report}");
    }

    private static void Say(string? text)
    {
        if (text is not null)
        {
            TestContext.Progress.WriteLine(text);
        }
    }
}
