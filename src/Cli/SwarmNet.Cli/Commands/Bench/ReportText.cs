using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Bench.Reports;
using static SwarmNet.Cli.Commands.Bench.ReportWords;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>A report as tables for a terminal.</summary>
internal static class ReportText
{
    public static string Of(BenchReport report)
    {
        var lines = new List<string>();
        foreach (var pair in report.Pairs)
        {
            lines.AddRange([$"{Title(pair)}, {Settings(report.Settings)}", .. Hosts(pair), .. Warnings(pair), ""]);
            foreach (var table in Tables(pair, report.Settings))
            {
                lines.Add(table.Title);
                var headings = table.Columns.Select(Heading).ToArray();
                lines.Add(string.Join('\t', ["PATH", headings[0], "RANGE", "RATIO", .. headings[1..]]));
                lines.AddRange(table.Rows.Select(row => Row(row.Path, row.Cells[0]!, row.Cells[1..])));
                lines.Add("");
            }

            if (Summary(pair).ToList() is { Count: > 0 } summary)
            {
                lines.AddRange(["Summary (more is better)", .. summary, ""]);
            }
        }

        lines.AddRange([.. Legend.Replace(": ", ":\n", StringComparison.Ordinal).Split('\n'), ""]);
        return TabWriter.Align(string.Join('\n', lines));
    }

    private static string Row(PathReport path, Figure rate, Figure?[] others)
    {
        var ratio = rate.Ratio is null ? "-" : $"{Ratio(rate.Ratio.Median)} ({RatioRange(rate.Ratio)})";
        return string.Join('\t', [path.Name, Number(rate.Value.Median), Range(rate.Value), ratio, .. others.Select(Cell)]);
    }

    private static string Cell(Figure? figure) =>
        figure is null ? "-" : Number(figure.Value.Median) + (figure.Ratio is { } ratio ? $" ({Ratio(ratio.Median)})" : "");
}
