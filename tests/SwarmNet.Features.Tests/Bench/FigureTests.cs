using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Features.Tests.Bench;

public sealed class FigureTests
{
    [Test]
    public void A_spread_is_the_median_and_the_range() => Assert.Multiple(() =>
    {
        Assert.That(Spread.Of([9, 1, 2]), Is.EqualTo(new Spread(2, 1, 9)));
        Assert.That(Spread.Of([9, 1, 2, 4]), Is.EqualTo(new Spread(3, 1, 9)));
        Assert.That(Spread.Of([]), Is.Null);
    });

    [Test]
    public void Ratios_are_formed_within_rounds_that_both_paths_have()
    {
        var rate = Figures.Of([Requests(1, 50), Requests(2, 750), Requests(3, 7)], [Requests(2, 1000), Requests(1, 100)])[0];
        Assert.That(rate, Is.EqualTo(new Figure("rr", "rate", "requests/s", new Spread(50, 7, 750), new Spread(0.625, 0.5, 0.75))));

        static LoadSample Requests(int round, long count) => new(LoadTest.RequestResponse, 1, count) { Round = round };
    }

    [TestCase(499, "p50")]
    [TestCase(500, "p50 p99")]
    [TestCase(5000, "p50 p99 p99.9")]
    public void A_percentile_needs_enough_requests_in_every_round(int fewest, string shown)
    {
        LoadSample sample = new(LoadTest.Loaded, 1, 9000) { Latency = [1, 2, 3] };

        var figures = Figures.Of([sample, sample with { Units = fewest, Round = 1 }], []);

        Assert.That(figures.Skip(1).Select(figure => figure.Measure), Is.EqualTo(shown.Split(' ')));
    }

    [TestCase("900 50 50", Description = "a burst")]
    [TestCase("1 2 4 8 16 32 50 50 50 50 50 50 50 50 50 50 50 50", Description = "slow start")]
    public void A_stream_is_measured_once_it_is_steady(string megabytesOfEachSecond)
    {
        List<StreamMark> marks = [new(0, 0)];
        foreach (var megabytes in megabytesOfEachSecond.Split(' ').TakeWhile(_ => marks.Count < 4 || !SteadyRate.IsEnough(marks)))
        {
            marks.Add(new(marks.Count, marks[^1].Bytes + (long.Parse(megabytes, null) << 20)));
        }

        var (seconds, bytes) = SteadyRate.Measured(marks);
        Assert.That((SteadyRate.IsSteady(marks), (bytes >> 20) / seconds), Is.EqualTo((true, 50.0)));
    }

    [Test]
    public void Figures_have_the_units_that_they_name()
    {
        LoadSample[] samples =
        [
            new(LoadTest.Stream, 2, 1_000_000_000) { ClientCpuSeconds = 0.5, ServerCpuSeconds = 0.25 },
            new(LoadTest.Udp, 1, 750) { Lost = 250, ClientCpuSeconds = 0.003 },
        ];
        Assert.That(
            Figures.Of(samples, []).Select(figure => (figure.Measure, Math.Round(figure.Value.Median, 6), figure.Unit)),
            Is.EqualTo(new[]
            {
                ("rate", 4.0, "Gbit/s"), ("client CPU", 500, "ms/GB"), ("server CPU", 250, "ms/GB"),
                ("rate", 750, "packets/s"), ("loss", 25, "%"), ("client CPU", 4, "µs/packet"),
            }));
    }
}
