using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Reports;
using static SwarmNet.Cli.Commands.Bench.ReportWords;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>What the table and the page say about a report of several directions.</summary>
internal static class MatrixWords
{
    public const string Legend = "In a matrix, rows send and columns receive. More is better.\n"
        + "! marks an outlier, ? a possible one, and \"failed\" a direction that was not measured.";

    public static string Caption(HostMatrix matrix, BenchSettings settings) =>
        $"{Title(matrix.Test, settings)}: {matrix.Path}, {matrix.Unit}";

    public static string Cell(MatrixCell? cell) => cell switch
    {
        null => "-",
        { Rate: null } => "failed",
        { Standing: Standing.Slow } => Number(cell.Rate.Median) + " !",
        { Standing: Standing.Suspect } => Number(cell.Rate.Median) + " ?",
        _ => Number(cell.Rate.Median),
    };

    /// <summary>A line for each host.</summary>
    public static IEnumerable<string> AllHosts(BenchReport report) => report.Pairs.SelectMany(pair => new[] { pair.Client, pair.Server })
        .Where(host => host.Kernel.Length > 0).DistinctBy(host => host.Name).Select(host => Host(host with { WireGuard = "" }));

    /// <summary>Each warning once, with the pairs that it concerns unless those are all.</summary>
    public static IEnumerable<string> AllWarnings(BenchReport report)
    {
        var problems = report.Pairs.SelectMany(pair => Problems(pair).Select(text => (Pair: pair, Text: text))).GroupBy(one => one.Text);
        foreach (var problem in problems)
        {
            var pairs = problem.Select(one => Title(one.Pair)).ToList();
            yield return pairs.Count == report.Pairs.Count ? problem.Key : $"{problem.Key} ({string.Join(", ", pairs)})";
        }

        foreach (var line in BusyHosts(report.Pairs))
        {
            yield return line;
        }
    }

    /// <summary>A line for each direction that stands out, the worst first.</summary>
    public static List<string> Outliers(IReadOnlyList<HostMatrix> matrices, BenchSettings settings)
    {
        var findings = matrices.SelectMany(matrix => matrix.Cells.Select(cell => (Matrix: matrix, Cell: cell)))
            .Where(one => one.Cell.Standing != Standing.Normal)
            .OrderByDescending(one => one.Cell.Standing == Standing.Slow).ThenBy(one => Share(one.Cell));
        var lines = new List<string>();
        foreach (var direction in findings.GroupBy(one => Title(one.Cell.Pair)))
        {
            var (matrix, cell) = direction.First();
            var others = direction.Count() > 1 ? $" It stands out in {direction.Count()} of {matrices.Count} matrices." : "";
            lines.Add($"{direction.Key} {Finding(matrix, cell)}.{others}");
        }

        if (lines.Count == 0)
        {
            lines.Add("No direction is clearly slower than the others.");
        }

        if (settings.Rounds < Spread.ConfidentRounds)
        {
            lines.Add($"There are too few rounds to be sure: measure with --rounds {Spread.ConfidentRounds} or more.");
        }

        return lines;
    }

    private static double Share(MatrixCell cell) => (cell.Rate?.Median ?? 0) / cell.Typical;

    private static string Finding(HostMatrix matrix, MatrixCell cell)
    {
        if (cell.Rate is null)
        {
            return $"failed: it has no figure for {Quantity(matrix.Test)} on the path {matrix.Path}";
        }

        var verdict = cell.Standing == Standing.Slow ? "is an outlier" : "may be an outlier";
        var retransmitted = cell.Pair.Find(matrix.Path)?.Figures
            .FirstOrDefault(figure => figure.Test == matrix.Test && figure.Measure == Figures.Retransmitted)?.Value.Median;
        return $"{verdict}: {Ratio(Share(cell))} the {Quantity(matrix.Test)} of the other directions on the path {matrix.Path} "
            + $"({Number(cell.Rate.Median)} against {Number(cell.Typical)} {matrix.Unit})"
            + (retransmitted > 0 ? $", with {Number(retransmitted.Value)} % retransmitted" : "");
    }
}
