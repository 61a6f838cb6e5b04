using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Bench.Reports;
using static SwarmNet.Cli.Commands.Bench.ReportWords;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>What changed between two reports.</summary>
internal static class ReportComparison
{
    // With fewer rounds a range says too little about the noise.
    private const int EnoughRounds = 3;

    /// <summary>Pairs are matched by their hosts' names, unless each report has only one.</summary>
    public static string Of(BenchReport before, BenchReport after)
    {
        List<(PairReport Before, PairReport After)> pairs = before.Pairs is [var first] && after.Pairs is [var second]
            ? [(first, second)]
            : [.. before.Pairs.Join(after.Pairs, Title, Title, (one, other) => (one, other))];
        if (pairs.Count == 0)
        {
            throw new CliException("the reports have no pair of nodes in common: measure the same pairs, or one pair in each");
        }

        var lines = new List<string>();
        if (before.Settings.Streams != after.Settings.Streams)
        {
            lines.Add($"The test \"streams\" had {before.Settings.Streams} streams before and {after.Settings.Streams} after.");
        }

        lines.AddRange(before.Pairs.Except(pairs.Select(pair => pair.Before)).Select(pair => $"Only before: {Title(pair)}"));
        lines.AddRange(after.Pairs.Except(pairs.Select(pair => pair.After)).Select(pair => $"Only after: {Title(pair)}"));
        foreach (var (old, @new) in pairs)
        {
            lines.AddRange([.. Describe("Before", old), .. Describe("After", @new), ""]);
            lines.Add("PATH\tTEST\tMEASURE\tBEFORE\tAFTER\tCHANGE\tRATIO TO BASELINE\tVERDICT");
            var names = old.Paths.Concat(@new.Paths).Select(path => path.Name).Distinct();
            lines.AddRange([.. names.SelectMany(name => Rows(name, old, @new)), ""]);
        }

        lines.Add($"A change is better or worse only if the ranges of at least {EnoughRounds} rounds do not overlap.\n");
        return TabWriter.Align(string.Join('\n', lines));
    }

    private static IEnumerable<string> Describe(string side, PairReport pair) =>
        Hosts(pair).Concat(Warnings(pair)).Select(line => "  " + line).Prepend($"{side}: {Title(pair)}");

    private static IEnumerable<string> Rows(string name, PairReport before, PairReport after)
    {
        var paths = new[] { before, after }.Select(pair => pair.Paths.FirstOrDefault(path => path.Name == name)).ToList();
        foreach (var like in paths.SelectMany(path => path?.Figures ?? []).DistinctBy(figure => (figure.Test, figure.Measure)))
        {
            var (old, @new) = (Find(paths[0], like), Find(paths[1], like));
            var rounds = paths.Min(path => path?.Samples.Count(sample => sample?.Test == like.Test) ?? 0);
            var change = old?.Value.Median > 0 && @new is not null
                ? ((@new.Value.Median / old.Value.Median) - 1).ToString("+0%;-0%;0%", CultureInfo.InvariantCulture)
                : "-";
            var ratios = old?.Ratio is { } first && @new?.Ratio is { } second ? $"{Ratio(first.Median)} to {Ratio(second.Median)}" : "-";
            var verdict = Verdict(old, @new, rounds);
            yield return string.Join('\t', name, like.Test, Heading(like), Value(old), Value(@new), change, ratios, verdict);
        }
    }

    private static string Value(Figure? figure) => figure is null ? "-" : Number(figure.Value.Median);

    private static string Verdict(Figure? before, Figure? after, int rounds) =>
        before is null ? "only after"
        : after is null ? "only before"
        : rounds < EnoughRounds ? "too few rounds"
        : before.Value.Overlaps(after.Value) ? "within noise"
        : (after.Value.Median > before.Value.Median) == (after.Measure == Figures.Rate) ? "better"
        : "worse";
}
