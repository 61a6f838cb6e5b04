using Spectre.Console;
using Spectre.Console.Rendering;
using SwarmNet.Features.Live;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Top;

/// <summary>The screen as so many lines as the terminal has, none of them wider.</summary>
internal sealed class TopPicture(TopScreen screen, LiveSwarm swarm, int height) : Renderable
{
    /// <summary>Lines that are no rows: tabs, problem, titles; two of trouble, keys.</summary>
    public const int Frame = 6;

    private const int MaxCell = 40;

    /// <summary>Lines are laid out without wrapping, and then cut.</summary>
    private const int Unwrapped = 2000;

    private static readonly Style s_trouble = new(Color.Red);
    private static readonly Style s_bold = new(decoration: Decoration.Bold);

    public string[] Lines(int width, bool hasColour)
    {
        using var text = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(text),
            Ansi = hasColour ? AnsiSupport.Yes : AnsiSupport.No,
            ColorSystem = hasColour ? ColorSystemSupport.Standard : ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.No,
            Enrichment = new() { UseDefaultEnrichers = false },
        });
        (console.Profile.Width, console.Profile.Height) = (width, height);
        console.Write(this);
        return text.ToString().Split(["\r\n", "\n"], StringSplitOptions.None)[..height];
    }

    protected override IEnumerable<Segment> Render(RenderOptions options, int maxWidth)
    {
        var pageRows = Math.Max(1, height - Frame);
        var page = screen.Rows.Skip(Math.Max(0, screen.Rows.IndexOf(screen.Selected!)) / pageRows * pageRows).Take(pageRows);
        IEnumerable<SegmentLine> lines =
        [
            .. Fit(Tabs(), 1),
            .. Fit(Plain(swarm.Problem, s_trouble), 1),
            .. Fit(screen.Rows.Count > 0 ? GridOf(page) : Plain($"No {screen.Table.Type} {(screen.Filter.Length > 0 ? "matches: esc shows all" : "yet")}.", Style.Plain), pageRows + 1),
            .. Fit(Plain(screen.Selected?.Trouble ?? "", s_trouble), 2, maxWidth),
            .. Fit(screen.Prompt is { } prompt ? Plain(prompt + "_", s_bold) : Plain($"{screen.Table.Keys}  / filter  q quit", new(decoration: Decoration.Dim)), 1),
        ];
        return lines.SelectMany(line => Cut(line, maxWidth).Append(Segment.LineBreak));

        IEnumerable<SegmentLine> Fit(IRenderable part, int count, int width = Unwrapped) =>
            Segment.SplitLines(part.Render(options, Math.Max(width, 2))).Concat(Enumerable.Repeat(new SegmentLine(), count)).Take(count);
    }

    private static IEnumerable<Segment> Cut(SegmentLine line, int room)
    {
        foreach (var segment in line.TakeWhile(_ => room > 0))
        {
            yield return Segment.Truncate(segment, room) ?? Segment.Empty;
            room -= segment.CellCount();
        }
    }

    private static Text Plain(string text, Style style) => new(Printable.Of(text), style);

    private Paragraph Tabs()
    {
        var line = new Paragraph();
        IEnumerable<LiveRow>[] lists = [swarm.Services.Values, swarm.Nodes.Values, swarm.Tasks.Values];
        foreach (var (number, (table, rows)) in TopTable.All.Zip(lists).Index())
        {
            var troubled = rows.Count(row => row.Trouble.Length > 0);
            line.Append($"[{number + 1}] {table.Type}s {rows.Count()}",
                table == screen.Table ? new Style(decoration: Decoration.Bold | Decoration.Underline) : Style.Plain);
            line.Append(troubled > 0 ? $" !{troubled}   " : "   ", s_trouble);
        }

        return line.Append(Printable.Of($"{(screen.Parent is { } parent ? $"of {parent} " : "")}{(screen.Filter.Length > 0 ? "/" : "")}{screen.Filter}"), s_bold);
    }

    private Grid GridOf(IEnumerable<TopRow> page)
    {
        var grid = new Grid().AddColumn(new GridColumn().PadRight(1)).AddColumns(screen.Table.Titles.Length + 1);
        grid.AddRow([Text.Empty, .. screen.Table.Titles.Append("TROUBLE").Select(title => Plain(title, s_bold))]);
        foreach (var row in page)
        {
            var (isSelected, isTroubled) = (row == screen.Selected, row.Trouble.Length > 0);
            var style = new Style(isTroubled ? Color.Red : isSelected ? Color.Teal : Color.Default, decoration: isSelected ? Decoration.Bold : Decoration.None);
            string[] cells = [(isSelected ? ">" : " ") + (isTroubled ? "!" : " "), .. row.Cells.Select(cell => cell.Length > MaxCell ? "…" + cell[^MaxCell..] : cell), row.Trouble];
            grid.AddRow([.. cells.Select(cell => Plain(cell, style))]);
        }

        return grid;
    }
}
