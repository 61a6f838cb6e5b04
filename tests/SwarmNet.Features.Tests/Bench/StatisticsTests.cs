using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Features.Tests.Bench;

public sealed class StatisticsTests
{
    [TestCase(3, 3)]
    [TestCase(4, 7)]
    [TestCase(6, 5)]
    public void The_rank_test_agrees_with_counting_all_orderings(int first, int second)
    {
        var ranks = Enumerable.Range(0, first + second).ToList();
        var orderings = Enumerable.Range(0, 1 << ranks.Count).Where(mask => int.PopCount(mask) == first)
            .Select(mask => ranks.ToLookup(rank => ((mask >> rank) & 1) == 1, rank => (double)rank))
            .Select(sides => (First: sides[true].ToList(), Second: sides[false].ToList()))
            .Select(one => (one.First, one.Second, U: one.First.Sum(value => one.Second.Count(other => other < value)))).ToList();
        var test = new RankTest();
        foreach (var one in orderings)
        {
            var expected = Math.Min(1, 2.0 * orderings.Count(other => other.U <= one.U) / orderings.Count);
            Assert.That(test.P(one.First, one.Second, (value, other) => other > value), Is.EqualTo(expected).Within(1e-12));
        }

        Assert.That(RankTest.SmallestP(first, second), Is.EqualTo(2.0 / orderings.Count).Within(1e-12));
    }

    [TestCase(8, 1, 8)]
    [TestCase(11, 1, 11)]
    [TestCase(12, 2, 11)]
    [TestCase(20, 4, 17)]
    [TestCase(100, 37, 64)]
    public void The_interval_of_a_median_is_that_of_the_sign_test(int count, int lowest, int highest) => Assert.That(
        Spread.ConfidenceOf([.. Enumerable.Range(1, count).Select(rank => (double)rank)]),
        Is.EqualTo(new Spread((count + 1) / 2.0, lowest, highest)));

    [Test]
    public void Seven_rounds_have_no_interval() => Assert.That(Spread.ConfidenceOf([1, 2, 3, 4, 5, 6, 7]), Is.Null);

    [TestCase(1, 4)]
    [TestCase(119, 8)]
    [TestCase(4000, 10)]
    public void More_figures_need_more_rounds(int figures, int rounds) =>
        Assert.That(new FigureChanges(figures, 0.1).RoundsNeeded, Is.EqualTo(rounds));

    [Test]
    public void Noise_in_two_clusters_flags_few_comparisons_even_without_a_threshold()
    {
        const int Rows = 160, Comparisons = 200;
        var (random, changes) = (new Random(1), new FigureChanges(Rows, threshold: 0));
        var flagged = Enumerable.Range(0, Comparisons).Count(_ => Enumerable.Range(0, Rows)
            .Any(_ => changes.Judge(new FigureRounds(Figures.Rate, Rounds(), Rounds())) != Change.WithinNoise));
        Assert.That(flagged, Is.AtMost(FigureChanges.Significance * Comparisons));

        List<double> Rounds() => [.. Enumerable.Range(0, 10).Select(_ => (random.Next(2) + 1) * (1 + (random.NextDouble() / 10)))];
    }

    [TestCase("rate", 100, 50, 0.1, "Worse")]
    [TestCase("rate", 100, 200, 0.1, "Better")]
    [TestCase("p99", 100, 200, 0.1, "Worse")]
    [TestCase("rate", 100, 95, 0.1, "WithinNoise")]
    [TestCase("rate", 100, 95, 0.02, "Worse")]
    [TestCase("rate", 100, 50, 0.6, "WithinNoise")]
    [TestCase("loss", 0, 0, 0, "WithinNoise")]
    [TestCase("retransmitted", 0, 0.5, 0.1, "WithinNoise")]
    [TestCase("retransmitted", 0, 3, 0.1, "Worse")]
    public void A_change_must_exceed_the_threshold(string measure, double before, double after, double threshold, string expected)
    {
        var change = new FigureChanges(160, threshold).Judge(new FigureRounds(measure, Around(before), Around(after)));
        Assert.That(change.ToString(), Is.EqualTo(expected));

        static List<double> Around(double value) => [.. Enumerable.Range(-5, 10).Select(step => value * (1 + (step / 1000.0)))];
    }
}
