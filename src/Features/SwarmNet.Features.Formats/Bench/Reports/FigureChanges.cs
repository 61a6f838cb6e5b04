namespace SwarmNet.Features.Bench.Reports;

internal enum Change
{
    TooFewRounds,
    WithinNoise,
    Better,
    Worse,
}

/// <summary>One figure's value in each round of two runs.</summary>
internal sealed record FigureRounds(string Measure, IReadOnlyList<double> Before, IReadOnlyList<double> After);

/// <summary>
/// Decides which figures have changed by more than a threshold. Each gets a rank test, and the Bonferroni correction keeps the chance of
/// any false verdict in the whole comparison at <see cref="Significance"/>.
/// </summary>
/// <param name="figures">How many figures the comparison has.</param>
/// <param name="threshold">The fraction by which a figure must change.</param>
internal sealed class FigureChanges(int figures, double threshold)
{
    public const double Significance = 0.05;

    // Loss and retransmissions are often 0, and any value is infinitely more than that.
    private const double MinPercentagePoints = 1;

    private readonly RankTest _test = new();
    private readonly double _level = Significance / Math.Max(1, figures);

    /// <summary>How many rounds both runs need before any verdict is possible.</summary>
    public int RoundsNeeded => Enumerable.Range(1, BenchSettings.MaxRounds).First(rounds => RankTest.SmallestP(rounds, rounds) <= _level);

    public Change Judge(FigureRounds figure)
    {
        if (RankTest.SmallestP(figure.Before.Count, figure.After.Count) > _level)
        {
            return Change.TooFewRounds;
        }

        var floor = Figures.IsPercentage(figure.Measure) ? MinPercentagePoints : 0;
        var moreIsBetter = figure.Measure == Figures.Rate;
        if (_test.P(figure.Before, figure.After, (before, after) => after > (before * (1 + threshold)) + floor) <= _level)
        {
            return moreIsBetter ? Change.Better : Change.Worse;
        }

        if (_test.P(figure.Before, figure.After, (before, after) => after < (before * (1 - threshold)) - floor) <= _level)
        {
            return moreIsBetter ? Change.Worse : Change.Better;
        }

        return Change.WithinNoise;
    }
}
