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
        @media (max-width: 56rem) {
          thead, td:empty { display: none; }
          table, tbody { display: block; white-space: normal; }
          tr { display: grid; grid-template-columns: repeat(auto-fill, minmax(9rem, 1fr)); border-bottom: 1px solid #8883; }
          th, td { text-align: left; border: 0; padding: .2rem .5rem .2rem 0; }
          th:first-child, .chart { grid-column: 1 / -1; width: auto; font-weight: bold; }
          td[data-label]::before { content: attr(data-label); display: block; font-size: .75rem; opacity: .75; }
        }
        </style>
        <h1>swarm bench</h1>
        """;

    public static string Of(BenchReport report)
    {
        var started = report.Started.ToString("u", CultureInfo.InvariantCulture);
        var lines = new List<string> { Head, Element("p", $"{started}, {Settings(report.Settings)}", "note") };
        foreach (var pair in report.Pairs)
        {
            lines.Add(Element("h2", Title(pair)));
            lines.AddRange(Hosts(pair).Select(host => Element("p", host)));
            lines.AddRange(Warnings(pair).Select(warning => Element("p", warning, "warning")));
            if (Summary(pair).ToList() is { Count: > 0 } summary)
            {
                lines.AddRange([Element("h3", "Summary (more is better)"), .. summary.Select(line => Element("p", line))]);
            }

            lines.AddRange(Tables(pair, report.Settings).SelectMany(Table));
        }

        lines.Add(Element("h2", "How to read this"));
        lines.Add(Element("p", $"{Legend} Small figures, and the lines on the bars, are the range of the rounds."));
        lines.AddRange(BenchPath.All.Where(known => report.Pairs.SelectMany(pair => pair.Paths).Any(path => path.Name == known.Name))
            .Select(path => Element("p", $"{path.Name}: {path.Description}", "note")));
        return string.Join('\n', lines) + "\n</html>\n";
    }

    private static string Element(string name, string text, string style = "") =>
        $"<{name}{(style.Length > 0 ? $" class=\"{style}\"" : "")}>{WebUtility.HtmlEncode(text)}</{name}>";

    private static IEnumerable<string> Table(TestTable table)
    {
        var longest = table.Rows.Max(row => row.Cells[0]!.Value.Max);
        var headings = string.Concat(table.Columns.Select(column => Element("th", Heading(column))));
        yield return $"<section>{Element("h3", table.Title)}<table><thead><tr><th>path</th><th></th>{headings}</tr></thead><tbody>";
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
