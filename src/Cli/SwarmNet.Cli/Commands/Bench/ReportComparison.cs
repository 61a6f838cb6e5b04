using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;
using static SwarmNet.Cli.Commands.Bench.ReportWords;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>What changed between two reports.</summary>
internal sealed class ReportComparison
{
    public const double DefaultThreshold = 10;

    private const string Better = "better";
    private const string Worse = "worse";
    private const string Failed = "failed";
    private const string TooFewRounds = "too few rounds";

    private readonly BenchReport _before;
    private readonly BenchReport _after;
    private readonly double _threshold;
    private readonly List<(PairReport Before, PairReport After, List<Row> Rows)> _pairs;
    private readonly FigureChanges _changes;

    /// <summary>Pairs are matched by their hosts' names, unless each report has only one. The threshold is in percent.</summary>
    public ReportComparison(BenchReport before, BenchReport after, double threshold = DefaultThreshold)
    {
        List<(PairReport Before, PairReport After)> pairs = before.Pairs is [var first] && after.Pairs is [var second]
            ? [(first, second)]
            : [.. before.Pairs.Join(after.Pairs, Title, Title, (one, other) => (one, other))];
        if (pairs.Count == 0)
        {
            throw new CliException("the reports have no pair of nodes in common: measure the same pairs, or one pair in each");
        }

        (_before, _after, _threshold) = (before, after, threshold);
        _pairs = [.. pairs.Select(pair => (pair.Before, pair.After, RowsOf(pair.Before, pair.After).ToList()))];
        _changes = new FigureChanges(Rows.Count(row => row.IsInBoth), threshold / 100);
        foreach (var pair in _pairs)
        {
            pair.Rows.ForEach(row => row.Verdict = Judge(row, pair.Before, pair.After));
        }
    }

    /// <summary>Why the later run does not pass the threshold; null if it does. What cannot be judged does not pass.</summary>
    public string? Objection
    {
        get
        {
            if (Count(Worse) + Count(Failed) > 0)
            {
                return $"{Count(Worse)} figures are worse by more than {Percent}, and {Count(Failed)} could no longer be measured";
            }

            if (Count(TooFewRounds) > 0)
            {
                return $"the reports have too few rounds to apply a threshold: measure both with --rounds {_changes.RoundsNeeded}";
            }

            return Rows.Any(row => row.IsInBoth) ? null : "the reports have no figure in common: measure the same paths and tests";
        }
    }

    private IEnumerable<Row> Rows => _pairs.SelectMany(pair => pair.Rows);

    private string Percent => string.Create(CultureInfo.InvariantCulture, $"{_threshold} %");

    public string Text()
    {
        List<string> lines = [.. DifferentSettings()];
        lines.AddRange(_before.Pairs.Except(_pairs.Select(pair => pair.Before)).Select(pair => $"Only before: {Title(pair)}"));
        lines.AddRange(_after.Pairs.Except(_pairs.Select(pair => pair.After)).Select(pair => $"Only after: {Title(pair)}"));
        foreach (var (before, after, rows) in _pairs)
        {
            lines.AddRange([.. Describe("Before", before), .. Describe("After", after), ""]);
            lines.Add("PATH\tTEST\tMEASURE\tBEFORE\tAFTER\tCHANGE\tRATIO TO BASELINE\tVERDICT");
            lines.AddRange([.. rows.Select(Line), ""]);
        }

        return TabWriter.Align(string.Join('\n', [.. lines, .. Conclusion(), ""]));
    }

    private static IEnumerable<Row> RowsOf(PairReport before, PairReport after) =>
        from name in before.Paths.Concat(after.Paths).Select(path => path.Name).Distinct()
        let figures = new[] { before, after }.SelectMany(pair => pair.Find(name)?.Figures ?? [])
        from like in figures.DistinctBy(figure => (figure.Test, figure.Measure))
        select new Row(name, like, Find(before.Find(name), like), Find(after.Find(name), like));

    private static IEnumerable<string> Describe(string side, PairReport pair) =>
        Hosts(pair).Concat(Warnings(pair)).Select(line => "  " + line).Prepend($"{side}: {Title(pair)}");

    private static string Line(Row row)
    {
        var change = row.Before?.Value.Median > 0 && row.After is not null
            ? ((row.After.Value.Median / row.Before.Value.Median) - 1).ToString("+0%;-0%;0%", CultureInfo.InvariantCulture)
            : "-";
        var ratios = row.Before?.Ratio is { } first && row.After?.Ratio is { } second
            ? $"{Ratio(first.Median)} to {Ratio(second.Median)}"
            : "-";
        return string.Join(
            '\t', row.Path, row.Like.Test, Heading(row.Like), Value(row.Before), Value(row.After), change, ratios, row.Verdict);
    }

    private static string Value(Figure? figure) => figure is null ? "-" : Number(figure.Value.Median);

    private int Count(string verdict) => Rows.Count(row => row.Verdict == verdict);

    private string Judge(Row row, PairReport before, PairReport after)
    {
        if (row.Before is null)
        {
            return "only after";
        }

        if (row.After is null)
        {
            var wasChosen = row.Like.Test == LoadTest.Dns || _after.Settings.Tests.Contains(row.Like.Test);
            var hasNoSample = after.Find(row.Path)?.Samples.All(sample => sample.Test != row.Like.Test) == true;
            return wasChosen && hasNoSample ? Failed : "only before";
        }

        return _changes.Judge(new FigureRounds(row.Like.Measure, RoundsIn(before), RoundsIn(after))) switch
        {
            Change.Better => Better,
            Change.Worse => Worse,
            Change.TooFewRounds => TooFewRounds,
            _ => "within noise",
        };

        List<double> RoundsIn(PairReport pair) => Figures.Rounds(pair.Find(row.Path)!.Samples, row.Like.Test, row.Like.Measure);
    }

    private IEnumerable<string> DifferentSettings()
    {
        var (before, after) = (_before.Settings, _after.Settings);
        if (before.Streams != after.Streams)
        {
            yield return $"The test \"streams\" had {before.Streams} streams before and {after.Streams} after.";
        }

        if (before.Size != after.Size)
        {
            yield return $"Messages had {before.Size} bytes before and {after.Size} after.";
        }

        if (before.Seconds != after.Seconds)
        {
            yield return FormattableString.Invariant($"Samples lasted {before.Seconds} s before and {after.Seconds} s after.");
        }
    }

    private IEnumerable<string> Conclusion()
    {
        var judged = Rows.Count(row => row.IsInBoth) - Count(TooFewRounds);
        if (judged > 0)
        {
            yield return $"Of {judged} figures, {Count(Worse)} are worse and {Count(Better)} are better by more than {Percent}.";
            yield return "A rank test of the rounds decides. Chance alone flags something in at most 1 of 20 comparisons.";
        }

        if (Count(Failed) > 0)
        {
            yield return $"{Count(Failed)} figures could no longer be measured.";
        }

        if (Count(TooFewRounds) > 0)
        {
            yield return $"{Count(TooFewRounds)} figures have too few rounds for a verdict: "
                + $"measure both reports with --rounds {_changes.RoundsNeeded}.";
        }

        if (_pairs.Any(pair => BusyHosts([pair.Before, pair.After]).Any()))
        {
            yield return "A host was busy with other work, which can cause or hide a change. Measure again when it is idle.";
        }
    }

    private sealed record Row(string Path, Figure Like, Figure? Before, Figure? After)
    {
        public bool IsInBoth => Before is not null && After is not null;

        public string Verdict { get; set; } = "";
    }
}
