using SwarmNet.Features.Bench.Load;

namespace SwarmNet.Features.Bench.Reports;

/// <summary>Turns samples into figures.</summary>
internal static class Figures
{
    /// <summary>The only measure of which more is better.</summary>
    public const string Rate = "rate";
    public const string Loss = "loss";

    private static readonly string[] s_percentiles = ["p50", "p99", "p99.9"];

    public static List<Figure> Of(IEnumerable<LoadSample> samples, IEnumerable<LoadSample> baseline)
    {
        var references = baseline.SelectMany(Measure).ToDictionary(one => (one.Test, one.Name, one.Round), one => one.Value);
        return
        [
            .. samples.SelectMany(Measure).GroupBy(one => (one.Test, one.Name, one.Unit)).Select(rounds => new Figure(
                rounds.Key.Test,
                rounds.Key.Name,
                rounds.Key.Unit,
                Spread.Of(rounds.Select(one => one.Value))!,
                Spread.Of(
                    from one in rounds
                    let reference = references.GetValueOrDefault((one.Test, one.Name, one.Round))
                    where reference > 0 && one.Name != Loss
                    select one.Value / reference))),
        ];
    }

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
        foreach (var (name, value) in s_percentiles.Zip(sample.Latency ?? []))
        {
            yield return Of(name, "µs", value);
        }

        if (sample.Test == LoadTest.Udp)
        {
            yield return Of(Loss, "%", 100.0 * sample.Lost / (sample.Units + sample.Lost));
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
