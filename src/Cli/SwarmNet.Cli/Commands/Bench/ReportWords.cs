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
        + "host, or loopback for same-host. CPU is the busy time of the whole machine. "
        + "A p99 needs 500 requests in each sample, and a p99.9 5,000: raise --duration for them.";

    public const string SummaryTitle = "Summary (more is better; 99 % confidence intervals in parentheses)";

    private const double BusyShare = 0.2;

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

    /// <summary>A line for each host of which something is known, and one for the paths' MTUs.</summary>
    public static IEnumerable<string> Hosts(PairReport pair)
    {
        var lines = new[] { pair.Client, pair.Server }.Where(host => host.Kernel.Length > 0).Select(Host).Distinct().ToList();
        var mtus = pair.Paths.Select(path => (path.Name, Mtu: path.Samples.Min(sample => sample.Tcp?.Mtu)))
            .Where(path => path.Mtu is not null).Select(path => $"{path.Name} {path.Mtu}").ToList();
        return mtus.Count == 0 ? lines : [.. lines, $"Path MTU: {string.Join(", ", mtus)}"];
    }

    public static string Host(BenchHost host) => $"{host.Name}: SwarmNet {host.Version}, Linux {host.Kernel}, {host.Processors} CPUs"
        + (host.FastPath.Length > 0 ? $", fast path {host.FastPath}" : "")
        + (host.WireGuard is { Length: > 0 } ? $", WireGuard {host.WireGuard}" : "")
        + (host.Link is { } link ? $"; {Link(link)}" : "");

    /// <summary>What a reader must know before trusting the figures.</summary>
    public static IEnumerable<string> Warnings(PairReport pair) => Problems(pair).Concat(BusyHosts([pair]));

    public static IEnumerable<string> Problems(PairReport pair)
    {
        if (pair.Error.Length > 0)
        {
            yield return $"Incomplete: {pair.Error}";
        }

        if (pair.SharesMachine)
        {
            yield return "Both hosts share one machine: no real link was measured, and both CPU columns count the work of both.";
        }

        foreach (var path in pair.Paths.Where(path => path.Samples.Any(sample => sample.IsUnsteady)))
        {
            yield return $"{path.Name}: the throughput of {path.Samples.Count(sample => sample.IsUnsteady)} samples did not become steady";
        }

        foreach (var line in pair.Paths.SelectMany(path => path.Problems.Select(problem => $"{path.Name}: {problem}")))
        {
            yield return line;
        }
    }

    /// <summary>A line for each host that was busy during any of the pairs.</summary>
    public static IEnumerable<string> BusyHosts(IEnumerable<PairReport> pairs) =>
        from host in pairs.SelectMany(pair => new[] { pair.Client, pair.Server })
        where host.OtherLoad >= BusyShare
        group host.OtherLoad by host.Name into loads
        select $"{loads.Key} was busy: other work took {100 * loads.Max():F0} % of its processors, so its figures are unreliable.";

    /// <summary>A line for each path that has a baseline: its rates as ratios, as far as the rounds show them.</summary>
    public static List<string> Summary(PairReport pair)
    {
        var lines = new List<string>();
        var lacksRounds = false;
        foreach (var path in pair.Paths)
        {
            var claims = new List<string>();
            var unclear = new List<string>();
            foreach (var figure in path.Figures.Where(figure => figure is { Measure: Figures.Rate, Ratio: not null }))
            {
                var ratios = Figures.RateRatios(path.Samples, pair.Find(path.Baseline)?.Samples ?? [], figure.Test);
                if (Spread.ConfidenceOf(ratios) is not { } ratio)
                {
                    lacksRounds = true;
                }
                else if (ratio.Min <= 1 && ratio.Max >= 1)
                {
                    unclear.Add($"{Quantity(figure.Test)} ({RatioRange(ratio)})");
                }
                else
                {
                    claims.Add($"{Ratio(ratio.Median)} {Quantity(figure.Test)} ({RatioRange(ratio)})");
                }
            }

            claims.AddRange(unclear.Count > 0 ? [$"no clear difference in {string.Join(", ", unclear)}"] : []);
            if (claims.Count > 0)
            {
                lines.Add($"{path.Name}, compared with {path.Baseline}: {string.Join(", ", claims)}");
            }
        }

        if (lacksRounds)
        {
            lines.Add($"There are too few rounds to tell a ratio from noise: measure with --rounds {Spread.ConfidentRounds} or more.");
        }

        return lines;
    }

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

    public static string Quantity(string test) => test switch
    {
        LoadTest.Stream => "throughput",
        LoadTest.Streams => "parallel throughput",
        LoadTest.RequestResponse => "requests",
        LoadTest.Loaded => "requests under load",
        LoadTest.Connect => "new connections",
        LoadTest.Udp => "UDP packets",
        _ => test,
    };

    public static string Title(string test, BenchSettings settings) => test switch
    {
        LoadTest.Stream => "TCP throughput, 1 stream",
        LoadTest.Streams => $"TCP throughput, {settings.Streams} parallel",
        LoadTest.RequestResponse => $"TCP request and response, {settings.Size} bytes",
        LoadTest.Loaded => $"Latency under load, {settings.Size} bytes beside {settings.Streams} TCP streams",
        LoadTest.Connect => "New TCP connections, one request each",
        LoadTest.Udp => $"UDP, {settings.Size} bytes, unpaced",
        LoadTest.Dns => "DNS queries, one at a time",
        _ => test,
    };

    private static string Link(BenchLink link)
    {
        var speed = link.Speed > 0 ? $"{Number(link.Speed)} Mbit/s" : "unknown speed";
        var offloads = link.Offloads?.Where(offload => !offload.Value).Select(offload => offload.Key).ToList() switch
        {
            null => "unknown offloads",
            [] => "offloads on",
            var off => $"offloads off: {string.Join(' ', off)}",
        };
        return $"{link.Name} has MTU {link.Mtu}, {speed}, {offloads}";
    }
}
