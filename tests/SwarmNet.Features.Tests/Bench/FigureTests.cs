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
