using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Reports;
using static SwarmNet.Cli.Commands.Bench.ReportWords;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>A report as tables for a terminal.</summary>
internal static class ReportText
{
    /// <summary>With <paramref name="prefersMatrices"/>, the pairs have their own tables only if there is no matrix.</summary>
    public static string Of(BenchReport report, bool prefersMatrices = false)
    {
        var lines = new List<string>();
        var matrices = HostMatrix.Of(report);
        if (prefersMatrices && matrices.Count > 0)
        {
            lines.Add($"{report.Pairs.Count} directions, {Settings(report.Settings)}. --html and --json have all figures of each.");
            lines.AddRange([.. MatrixWords.AllHosts(report), .. MatrixWords.AllWarnings(report), ""]);
        }
        else
        {
            lines.AddRange(report.Pairs.SelectMany(pair => Section(pair, report.Settings)));
            lines.AddRange([.. Legend.Replace(": ", ":\n", StringComparison.Ordinal).Split('\n'), ""]);
        }

        if (matrices.Count > 0)
        {
            lines.AddRange(matrices.SelectMany(matrix => Matrix(matrix, report.Settings)));
            lines.AddRange([MatrixWords.Legend, "", "Summary of all directions", .. MatrixWords.Outliers(matrices, report.Settings), ""]);
        }

        return TabWriter.Align(string.Join('\n', lines));
    }

    private static List<string> Section(PairReport pair, BenchSettings settings)
    {
        List<string> lines = [$"{Title(pair)}, {Settings(settings)}", .. Hosts(pair), .. Warnings(pair), ""];
        foreach (var table in Tables(pair, settings))
        {
            lines.Add(table.Title);
            var headings = table.Columns.Select(Heading).ToArray();
            lines.Add(string.Join('\t', ["PATH", headings[0], "RANGE", "RATIO", .. headings[1..]]));
            lines.AddRange(table.Rows.Select(row => Row(row.Path, row.Cells[0]!, row.Cells[1..])));
            lines.Add("");
        }

        if (Summary(pair) is { Count: > 0 } summary)
        {
            lines.AddRange([SummaryTitle, .. summary, ""]);
        }

        return lines;
    }

    private static IEnumerable<string> Matrix(HostMatrix matrix, BenchSettings settings)
    {
        yield return MatrixWords.Caption(matrix, settings);
        yield return string.Join('\t', ["FROM \\ TO", .. matrix.Hosts]);
        foreach (var client in matrix.Hosts)
        {
            yield return string.Join('\t', [client, .. matrix.Hosts.Select(server => MatrixWords.Cell(matrix.At(client, server)))]);
        }

        yield return "";
    }

    private static string Row(PathReport path, Figure rate, Figure?[] others)
    {
        var ratio = rate.Ratio is null ? "-" : $"{Ratio(rate.Ratio.Median)} ({RatioRange(rate.Ratio)})";
        return string.Join('\t', [path.Name, Number(rate.Value.Median), Range(rate.Value), ratio, .. others.Select(Cell)]);
    }

    private static string Cell(Figure? figure) =>
        figure is null ? "-" : Number(figure.Value.Median) + (figure.Ratio is { } ratio ? $" ({Ratio(ratio.Median)})" : "");
}
