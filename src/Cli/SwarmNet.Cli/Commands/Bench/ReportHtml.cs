using System.Globalization;
using System.Net;
using SwarmNet.Features.Bench;
using SwarmNet.Features.Bench.Reports;
using static SwarmNet.Cli.Commands.Bench.ReportWords;

namespace SwarmNet.Cli.Commands.Bench;

/// <summary>A report as one page, which has no script and loads nothing. All text is encoded.</summary>
internal static class ReportHtml
{
    private const string Head = """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
        <title>swarm bench</title>
        <style>
        :root { color-scheme: light dark; }
        body { font: 14px/1.4 system-ui, sans-serif; max-width: 72rem; margin: 1.5rem auto; padding: 0 1rem; overflow-wrap: anywhere; }
        h1, h2, h3 { margin: 1rem 0 .3rem; } h1 { font-size: 1.5rem; } h2 { font-size: 1.2rem; } h3 { font-size: 1rem; }
        p { margin: .2rem 0; }
        small, thead, .note { opacity: .75; }
        .warning { border-left: 3px solid #d98a00; padding-left: .5rem; }
        section { overflow-x: auto; }
        table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; white-space: nowrap; }
        th, td { padding: .15rem .6rem; text-align: right; border-bottom: 1px solid #8883; font-weight: normal; }
        th:first-child { text-align: left; width: 6rem; padding-left: 0; }
        .chart { width: 16rem; min-width: 8rem; }
        svg { display: block; width: 100%; height: 14px; }
        rect { fill: #3b82d6; } .baseline rect { fill: #98a2ad; } line { stroke: currentColor; stroke-width: 1.5; }
        small { display: block; font-size: .75rem; }
        .finding, .outlier { font-weight: bold; }
        .maps { display: flex; flex-wrap: wrap; gap: 0 2rem; margin-bottom: .5rem; }
        .maps section { flex: 1 1 28rem; }
        .map td, .map th + th { text-align: center; } .map td { border: 1px solid #8883; }
        .outlier { outline: 2px solid; outline-offset: -2px; }
        summary { cursor: pointer; } details[open] { margin-bottom: 1rem; }
        @media (max-width: 56rem) {
          .paths thead, .paths td:empty { display: none; }
          .paths, .paths tbody { display: block; white-space: normal; }
          .paths tr { display: grid; grid-template-columns: repeat(auto-fill, minmax(9rem, 1fr)); border-bottom: 1px solid #8883; }
          .paths th, .paths td { text-align: left; border: 0; padding: .2rem .5rem .2rem 0; }
          .paths th:first-child, .chart { grid-column: 1 / -1; width: auto; font-weight: bold; }
          td[data-label]::before { content: attr(data-label); display: block; font-size: .75rem; opacity: .75; }
        }
        </style>
        <h1>swarm bench</h1>
        """;

    public static string Of(BenchReport report)
    {
        var started = report.Started.ToString("u", CultureInfo.InvariantCulture);
        var lines = new List<string> { Head, Element("p", $"{started}, {Settings(report.Settings)}", "note") };
        if (HostMatrix.Of(report) is { Count: > 0 } matrices)
        {
            lines.AddRange(Overview(report, matrices));
            lines.Add(Element("h2", "Each direction"));
            foreach (var pair in report.Pairs)
            {
                lines.AddRange([$"<details>{Element("summary", Title(pair))}", .. Section(pair, report.Settings), "</details>"]);
            }
        }
        else
        {
            lines.AddRange(report.Pairs.SelectMany(pair => Section(pair, report.Settings).Prepend(Element("h2", Title(pair)))));
        }

        lines.Add(Element("h2", "How to read this"));
        lines.Add(Element("p", $"{Legend} Small figures, and the lines on the bars, are the range of the rounds."));
        lines.AddRange(BenchPath.All.Where(known => report.Pairs.SelectMany(pair => pair.Paths).Any(path => path.Name == known.Name))
            .Select(path => Element("p", $"{path.Name}: {path.Description}", "note")));
        return string.Join('\n', lines) + "\n</html>\n";
    }

    private static string Element(string name, string text, string style = "") =>
        $"<{name}{(style.Length > 0 ? $" class=\"{style}\"" : "")}>{WebUtility.HtmlEncode(text)}</{name}>";

    private static List<string> Section(PairReport pair, BenchSettings settings)
    {
        var lines = Hosts(pair).Select(host => Element("p", host)).ToList();
        lines.AddRange(Warnings(pair).Select(warning => Element("p", warning, "warning")));
        if (Summary(pair) is { Count: > 0 } summary)
        {
            lines.AddRange([Element("h3", SummaryTitle), .. summary.Select(line => Element("p", line))]);
        }

        lines.AddRange(Tables(pair, settings).SelectMany(Table));
        return lines;
    }

    private static List<string> Overview(BenchReport report, List<HostMatrix> matrices) =>
    [
        Element("h2", "Summary of all directions"),
        .. MatrixWords.Outliers(matrices, report.Settings).Select(line => Element("p", line, "finding")),
        .. MatrixWords.AllWarnings(report).Select(warning => Element("p", warning, "warning")),
        "<div class=\"maps\">",
        .. matrices.SelectMany(matrix => HeatMap(matrix, report.Settings)),
        "</div>",
        Element("p", $"{MatrixWords.Legend} The redder a cell is, the further it is below the fastest direction.", "note"),
        Element("h2", "Hosts"),
        .. MatrixWords.AllHosts(report).Select(host => Element("p", host)),
    ];

    private static IEnumerable<string> HeatMap(HostMatrix matrix, BenchSettings settings)
    {
        var fastest = matrix.Cells.Max(cell => cell.Rate?.Median ?? 0);
        yield return $"<section>{Element("h3", MatrixWords.Caption(matrix, settings))}<table class=\"map\">";
        yield return $"<tr><th>from \\ to</th>{string.Concat(matrix.Hosts.Select(host => Element("th", host)))}</tr>";
        foreach (var client in matrix.Hosts)
        {
            var cells = matrix.Hosts.Select(server => HeatCell(matrix.At(client, server), fastest));
            yield return $"<tr>{Element("th", client)}{string.Concat(cells)}</tr>";
        }

        yield return "</table></section>";
    }

    private static string HeatCell(MatrixCell? cell, double fastest)
    {
        if (cell is null)
        {
            return Element("td", MatrixWords.Cell(cell), "note");
        }

        var heat = (1 - ((cell.Rate?.Median ?? 0) / fastest)).ToString("F2", CultureInfo.InvariantCulture);
        var style = cell.Standing == Standing.Normal ? "" : " class=\"outlier\"";
        return $"<td{style} style=\"background: rgb(230 60 30 / {heat})\">{MatrixWords.Cell(cell)}</td>";
    }

    private static IEnumerable<string> Table(TestTable table)
    {
        var longest = table.Rows.Max(row => row.Cells[0]!.Value.Max);
        var headings = string.Concat(table.Columns.Select(column => Element("th", Heading(column))));
        yield return $"<section>{Element("h3", table.Title)}<table class=\"paths\">";
        yield return $"<thead><tr><th>path</th><th></th>{headings}</tr></thead><tbody>";
        foreach (var (path, cells) in table.Rows)
        {
            var chart = $"<td class=\"chart{(path.Baseline.Length == 0 ? " baseline" : "")}\">{Bar(cells[0]!.Value, longest)}</td>";
            yield return $"<tr>{Element("th", path.Name)}{chart}{string.Concat(cells.Select(Cell))}</tr>";
        }

        yield return "</tbody></table></section>";
    }

    private static string Bar(Spread value, double longest)
    {
        return $"<svg aria-hidden=\"true\"><rect width=\"{Share(value.Median)}\" height=\"14\" rx=\"2\"/>"
            + $"<line x1=\"{Share(value.Min)}\" x2=\"{Share(value.Max)}\" y1=\"7\" y2=\"7\"/></svg>";

        string Share(double part) => (100 * part / longest).ToString("F1", CultureInfo.InvariantCulture) + "%";
    }

    /// <summary>A narrow screen shows each row as a card, whose cells carry their own headings.</summary>
    private static string Start(Figure figure) => $"<td data-label=\"{WebUtility.HtmlEncode(Heading(figure))}\">";

    private static string Cell(Figure? figure) => figure switch
    {
        null => "<td></td>",
        { Ratio: { } ratio } => $"{Start(figure)}{Number(figure.Value.Median)} <b>{Ratio(ratio.Median)}</b>"
            + $"<small>{Range(figure.Value)}, {RatioRange(ratio)}x</small></td>",
        _ => $"{Start(figure)}{Number(figure.Value.Median)}<small>{Range(figure.Value)}</small></td>",
    };
}
