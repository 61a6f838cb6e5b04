using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Templates;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Cli.Formatting;

/// <summary>Writes a list in the format asked for: Docker's table, a table of a template, JSON lines, or a template per object.</summary>
internal static class ListFormat
{
    public const string TablePrefix = "table";

    public static bool IsTable(string format) => format.Length == 0 || format.StartsWith(TablePrefix, StringComparison.Ordinal);

    /// <summary>The format that a list's flags ask for: with <c>--quiet</c> that of IDs alone, unless there is a template.</summary>
    public static string Asked(FlagSet flags, string quiet = "{{.ID}}") => flags.IsSet("quiet") && IsTable(flags.Text("format")) ? quiet : flags.Text("format");

    /// <param name="invocation">The command; its <c>--format</c> is used when it has one.</param>
    /// <param name="format">The format asked for; empty for the default.</param>
    /// <param name="defaultTable">Template of the default table, without the prefix.</param>
    /// <param name="headers">Column titles by field.</param>
    /// <param name="rows">The objects.</param>
    public static void Write(Invocation invocation, string format, string defaultTable, IReadOnlyDictionary<string, string> headers, IEnumerable<TemplateRow> rows)
    {
        var isTable = IsTable(format);
        var source = format switch
        {
            "" or TablePrefix => defaultTable,
            "json" => "{{json .}}",
            _ when isTable => format[TablePrefix.Length..].Trim(' '),
            _ => format,
        };
        source = source.Replace("\\t", "\t", StringComparison.Ordinal).Replace("\\n", "\n", StringComparison.Ordinal);
        FormatTemplate template;
        try
        {
            template = FormatTemplate.Parse(source);
        }
        catch (TemplateException error)
        {
            throw new CliException($"template parsing error: {error.Message}");
        }

        var text = new StringBuilder();
        try
        {
            if (isTable)
            {
                template.Execute(Header(headers), text);
                text.Append('\n');
            }

            foreach (var row in rows)
            {
                template.Execute(isTable ? row.ForTable() : row, text);
                text.Append('\n');
            }
        }
        catch (TemplateException error)
        {
            throw new CliException(error.Message);
        }

        invocation.Out.Write(isTable ? TabWriter.Align(text.ToString()) : text.ToString());
    }

    /// <summary>Column titles from <c>FIELD=TITLE,FIELD</c>. A field without a title has its words in upper case.</summary>
    public static Dictionary<string, string> Titles(string columns) => columns.Split(',').Select(column => column.Split('=')).ToDictionary(
        column => column[0],
        column => column is [_, var title] ? title : string.Concat(column[0].Select((letter, i) =>
            i > 0 && char.IsUpper(letter) && char.IsLower(column[0][i - 1]) ? $" {letter}" : $"{char.ToUpperInvariant(letter)}")));

    private static TemplateRow Header(IReadOnlyDictionary<string, string> headers)
    {
        var row = new TemplateRow("formatter.SubHeaderContext") { Labels = new Dictionary<string, string>() };
        foreach (var (name, title) in headers)
        {
            row[name] = title;
        }

        return row;
    }
}
