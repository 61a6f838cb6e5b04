using SwarmNet.Features.Bench.Load;

namespace SwarmNet.Features.Bench.Reports;

/// <summary>Turns samples into figures.</summary>
internal static class Figures
{
    /// <summary>The only measure of which more is better.</summary>
    public const string Rate = "rate";
    public const string Loss = "loss";
    public const string Retransmitted = "retransmitted";

    // A tail's percentile needs five requests beyond it.
    private static readonly (string Name, int Requests)[] s_percentiles = [("p50", 1), ("p99", 500), ("p99.9", 5000)];

    public static List<Figure> Of(IEnumerable<LoadSample> samples, IEnumerable<LoadSample> baseline)
    {
        var references = baseline.SelectMany(Measure).ToLookup(one => (one.Test, one.Name, one.Round));

        // The rounds with enough requests for a percentile are the fast ones, so all must have them.
        var whole = samples.SelectMany(Measure).GroupBy(one => (one.Test, one.Name, one.Unit)).Where(rounds => s_percentiles
            .All(one => one.Name != rounds.Key.Name || rounds.Count() == samples.Count(sample => sample.Test == rounds.Key.Test)));
        return
        [
            .. whole.Select(rounds => new Figure(
                rounds.Key.Test,
                rounds.Key.Name,
                rounds.Key.Unit,
                Spread.Of(rounds.Select(one => one.Value))!,
                Spread.Of(Ratios(rounds, references)))),
        ];
    }

    public static bool IsPercentage(string measure) => measure is Loss or Retransmitted;

    /// <summary>One figure's value in each round.</summary>
    public static List<double> Rounds(IEnumerable<LoadSample> samples, string test, string measure) =>
        [.. Select(samples, test, measure).Select(one => one.Value)];

    /// <summary>The ratio of a test's rate to that of the baseline, in each round that both have.</summary>
    public static List<double> RateRatios(IEnumerable<LoadSample> samples, IEnumerable<LoadSample> baseline, string test) =>
        [.. Ratios(Select(samples, test, Rate), Select(baseline, test, Rate).ToLookup(one => (one.Test, one.Name, one.Round)))];

    /// <summary>A file can have more samples than any run.</summary>
    private static IEnumerable<Measured> Select(IEnumerable<LoadSample> samples, string test, string measure) => samples
        .Where(sample => sample.Test == test).Take(BenchSettings.MaxRounds).SelectMany(Measure).Where(one => one.Name == measure);

    private static IEnumerable<double> Ratios(IEnumerable<Measured> rounds, ILookup<(string, string, int), Measured> references) =>
        from one in rounds
        from reference in references[(one.Test, one.Name, one.Round)].Take(1)
        where reference.Value > 0 && !IsPercentage(one.Name)
        select one.Value / reference.Value;

    private static IEnumerable<Measured> Measure(LoadSample sample)
    {
        var (rateUnit, rateScale, cpuUnit, cpuScale) = sample.Test switch
        {
            LoadTest.Stream or LoadTest.Streams => ("Gbit/s", 8e-9, "ms/GB", 1e12),
            LoadTest.Connect => ("connections/s", 1, "µs/connection", 1e6),
            LoadTest.Udp => ("packets/s", 1, "µs/packet", 1e6),
            LoadTest.Dns => ("queries/s", 1, "µs/query", 1e6),
            _ => ("requests/s", 1, "µs/request", 1e6),
        };
        yield return Of(Rate, rateUnit, sample.Units / sample.Seconds * rateScale);
        foreach (var ((name, _), value) in s_percentiles.Where(one => sample.Units >= one.Requests).Zip(sample.Latency ?? []))
        {
            yield return Of(name, "µs", value);
        }

        if (sample.Test == LoadTest.Udp)
        {
            yield return Of(Loss, "%", 100.0 * sample.Lost / (sample.Units + sample.Lost));
        }

        if (sample.Tcp is { Segments: > 0 } tcp)
        {
            yield return Of(Retransmitted, "%", 100.0 * tcp.Retransmissions / tcp.Segments);
        }

        // The processors of this test work for the streams, and its units are the requests.
        if (sample.Test == LoadTest.Loaded)
        {
            yield break;
        }

        yield return Of("client CPU", cpuUnit, sample.ClientCpuSeconds / sample.Units * cpuScale);
        if (sample.ServerCpuSeconds is { } seconds)
        {
            yield return Of("server CPU", cpuUnit, seconds / sample.Units * cpuScale);
        }

        Measured Of(string name, string unit, double value) => new(sample.Test, name, unit, sample.Round, value);
    }

    private sealed record Measured(string Test, string Name, string Unit, int Round, double Value);
}
