using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>One run of sequences: confirms and shrinks their differences, and counts what was compared.</summary>
/// <param name="dockerd">The command that runs dockerd.</param>
/// <param name="shrinks">How many differences are shrunk. With 0, they are not confirmed either.</param>
internal sealed class DifferentialRun(string dockerd, int shrinks)
{
    // A test's host ends after an hour.
    private const int MaxSequencesPerHost = 250;

    private static readonly TimeSpan s_shortWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(8);

    // With a container that keeps restarting, each attempt waits until its timeouts.
    private static readonly TimeSpan s_maxShrinking = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<(Step Step, string Status)> _steps = [];
    private readonly ConcurrentQueue<string> _reports = [];
    private readonly ConcurrentQueue<string> _endings = [];
    private ImmutableHashSet<string> _kinds = [];
    private int _played;
    private int _shrunk;

    /// <summary>The known differences that the sequences showed.</summary>
    public ConcurrentBag<string> Shown { get; } = [];

    /// <summary>Plays the sequences on several pairs of hosts at once, and fails if one shows a difference that is not listed.</summary>
    public async Task RunAsync(IEnumerable<(string Name, IReadOnlyList<Step> Steps)> sequences, int pairs)
    {
        var waiting = new ConcurrentQueue<(string Name, IReadOnlyList<Step> Steps)>(sequences);
        await Task.WhenAll(Enumerable.Range(0, Math.Min(pairs, waiting.Count)).Select(async _ =>
        {
            while (!waiting.IsEmpty)
            {
                await using var runner = await SequenceRunner.StartAsync(dockerd);
                for (var count = 0; count < MaxSequencesPerHost && waiting.TryDequeue(out var next); count++)
                {
                    await CompareAsync(runner, next.Name, next.Steps);
                }
            }
        }));

        var refused = _steps.Where(one => one.Status.StartsWith(Difference.Refused, StringComparison.Ordinal)).ToList();
        Say($"{_played} sequences, {_steps.Count} steps, {refused.Count} of them refused by Docker");
        foreach (var (reason, count) in _endings.CountBy(reason => reason).OrderByDescending(one => one.Value))
        {
            Say($"{count} ended early: {reason}");
        }

        Assert.That(refused, Has.Count.AtMost(10 + (_steps.Count / 2)), $"Docker refuses too much for a test: {refused.FirstOrDefault()}");
        var failed = _reports.Count;
        Assert.That(failed, Is.Zero, $"{failed} of {_played} sequences differ (Docker => SwarmNet):\n{string.Concat(_reports)}");
    }

    private static void Say(string text) => TestContext.Progress.WriteLine(text);

    private async Task CompareAsync(SequenceRunner runner, string name, IReadOnlyList<Step> sequence)
    {
        var found = await runner.PlayAsync(sequence, s_shortWait, _kinds);
        runner.Played.ForEach(_steps.Enqueue);
        runner.Shown.ToList().ForEach(Shown.Add);
        if (runner.EndedBy is { } reason)
        {
            _endings.Enqueue(reason);
        }

        // A busy machine or a race in Docker can cause a difference once. It counts if it shows again with more time.
        if (found is [var first, ..] && shrinks > 0)
        {
            var again = await runner.PlayAsync(sequence, s_longWait, _kinds);
            found = again.FindAll(one => found.Exists(old => old.Kind == one.Kind));
            if (found.Count == 0)
            {
                Say($"{name}: seen only once: {first}");
            }
        }

        if (found.Count > 0)
        {
            await ReportAsync(runner, name, sequence, found);
        }

        if (Interlocked.Increment(ref _played) is var played && played % 50 == 0)
        {
            Say($"{played} sequences, {_steps.Count} steps, {_reports.Count} with differences");
        }
    }

    private async Task ReportAsync(SequenceRunner runner, string name, IReadOnlyList<Step> sequence, List<Difference> found)
    {
        var (kind, known) = (found[0].Kind, _kinds);
        var last = sequence.ToList().FindIndex(step => ReferenceEquals(step, found[^1].Step));
        IReadOnlyList<Step> shown = [.. sequence.Take(last + 1)];
        if (!known.Contains(kind) && Interlocked.Increment(ref _shrunk) <= shrinks)
        {
            var shrinking = Stopwatch.StartNew();
            shown = await Shrinker.ShrinkAsync(shown, async fewer => shrinking.Elapsed < s_maxShrinking
                && (await runner.PlayAsync(fewer, s_shortWait, known)).Exists(one => one.Kind == kind));
        }

        var text = $"{name}: SWARMNET_STEPS='{string.Join("; ", shown)}'\n"
            + string.Concat(found.Select(one => $"  {one.Subject} {one}\n"));
        ImmutableInterlocked.Update(ref _kinds, kinds => kinds.Union(found.Select(one => one.Kind)));
        _reports.Enqueue(text);
        Say(text);
    }
}
