using System.Globalization;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>The figures of one test, with one row for each path.</summary>
/// <param name="Title">What the test does.</param>
/// <param name="Columns">One figure of each measure, for its name and unit.</param>
/// <param name="Rows">For each path, its figure in each column.</param>
internal sealed record TestTable(string Title, IReadOnlyList<Figure> Columns, IReadOnlyList<(PathReport Path, Figure?[] Cells)> Rows);

/// <summary>What the table, the page and the comparison have in common.</summary>
internal static class ReportWords
{
    public const string Legend = "Figures are medians of the rounds. A ratio (x) compares a path with its baseline in the same round: "
        + "host, or loopback for same-host. CPU is the busy time of the whole machine.";

    /// <summary>At least three significant digits.</summary>
    public static string Number(double value) =>
        value.ToString(value is 0 or >= 100 ? "N0" : value >= 10 ? "F1" : value >= 1 ? "F2" : "F3", CultureInfo.InvariantCulture);

    public static string Ratio(double value) => value.ToString("F2", CultureInfo.InvariantCulture) + "x";

    public static string Range(Spread spread) => $"{Number(spread.Min)}-{Number(spread.Max)}";

    public static string RatioRange(Spread ratio) => string.Create(CultureInfo.InvariantCulture, $"{ratio.Min:F2}-{ratio.Max:F2}");

    public static string Heading(Figure figure) => figure.Measure == Figures.Rate ? figure.Unit : $"{figure.Measure} {figure.Unit}";

    public static string Title(PairReport pair) => $"{pair.Client.Name} to {pair.Server.Name}";

    public static string Settings(BenchSettings settings) => string.Create(
        CultureInfo.InvariantCulture, $"{settings.Rounds} round{(settings.Rounds == 1 ? "" : "s")} of {settings.Seconds} s per test");

    /// <summary>A line for each host of which something is known.</summary>
    public static IEnumerable<string> Hosts(PairReport pair) =>
        from host in new[] { pair.Client, pair.Server }.Distinct()
        where host.Kernel.Length > 0
        select $"{host.Name}: SwarmNet {host.Version}, Linux {host.Kernel}, {host.Processors} CPUs"
            + (host.FastPath.Length > 0 ? $", fast path {host.FastPath}" : "")
            + (host.WireGuard is { Length: > 0 } ? $", WireGuard {host.WireGuard}" : "");

    /// <summary>What a reader must know before trusting the figures.</summary>
    public static IEnumerable<string> Warnings(PairReport pair)
    {
        if (pair.Error.Length > 0)
        {
            yield return $"Incomplete: {pair.Error}";
        }

        if (pair.SharesMachine)
        {
            yield return "Both hosts share one machine: no real link was measured, and both CPU columns count the work of both.";
        }

        foreach (var line in pair.Paths.SelectMany(path => path.Problems.Select(problem => $"{path.Name}: {problem}")))
        {
            yield return line;
        }
    }

    /// <summary>A line for each path that has a baseline: its rates as ratios.</summary>
    public static IEnumerable<string> Summary(PairReport pair) =>
        from path in pair.Paths
        let ratios = path.Figures.Where(figure => figure is { Measure: Figures.Rate, Ratio: not null })
            .Select(figure => $"{Ratio(figure.Ratio!.Median)} {Quantity(figure.Test)}").ToList()
        where ratios.Count > 0
        select $"{path.Name}, compared with {path.Baseline}: {string.Join(", ", ratios)}";

    public static IEnumerable<TestTable> Tables(PairReport pair, BenchSettings settings) =>
        from test in pair.Paths.SelectMany(path => path.Figures).GroupBy(figure => figure.Test)
        let columns = test.DistinctBy(figure => figure.Measure).ToList()
        let rows =
            from path in pair.Paths
            where path.Figures.Any(figure => figure.Test == test.Key)
            select (path, columns.Select(column => Find(path, column)).ToArray())
        select new TestTable(Title(test.Key, settings), columns, [.. rows]);

    /// <summary>The path's figure of the same test and measure.</summary>
    public static Figure? Find(PathReport? path, Figure like) =>
        path?.Figures.FirstOrDefault(figure => figure.Test == like.Test && figure.Measure == like.Measure);

    private static string Quantity(string test) => test switch
    {
        LoadTest.Stream => "throughput",
        LoadTest.Streams => "parallel throughput",
        LoadTest.RequestResponse => "requests",
        LoadTest.Connect => "new connections",
        LoadTest.Udp => "UDP packets",
        _ => test,
    };

    private static string Title(string test, BenchSettings settings) => test switch
    {
        LoadTest.Stream => "TCP throughput, 1 stream",
        LoadTest.Streams => $"TCP throughput, {settings.Streams} parallel",
        LoadTest.RequestResponse => $"TCP request and response, {LoadWire.MessageSize} bytes",
        LoadTest.Connect => "New TCP connections, one request each",
        LoadTest.Udp => $"UDP, {LoadWire.MessageSize} bytes, unpaced",
        LoadTest.Dns => "DNS queries, one at a time",
        _ => test,
    };
}
