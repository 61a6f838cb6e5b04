using System.Globalization;
using System.Text;

namespace SwarmNet.Cli.CommandLine;

/// <summary>
/// Keeps the text of labels, host names and errors from steering a terminal. Control characters other than tabs and line ends are
/// written as <c>\u001b</c>, which means the same inside a JSON string.
/// </summary>
internal sealed class PrintableWriter : TextWriter
{
    public PrintableWriter(TextWriter raw)
        : base(raw.FormatProvider)
    {
        Raw = raw;
        CoreNewLine = raw.NewLine.ToCharArray();
    }

    /// <summary>The writer below, for the program's own escape sequences.</summary>
    public TextWriter Raw { get; }

    public override Encoding Encoding => Raw.Encoding;

    /// <summary>The text as it would be written.</summary>
    public static string Escape(ReadOnlySpan<char> text)
    {
        var result = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            var isSafe = !char.IsControl(text[i]) || text[i] is '\n' or '\t' || text[i..] is ['\r', '\n', ..];
            _ = isSafe ? result.Append(text[i]) : result.Append(CultureInfo.InvariantCulture, $"\\u{(int)text[i]:x4}");
        }

        return result.ToString();
    }

    /// <summary>Text for one cell of a table or one line of a list, where a tab or a line end would fake another.</summary>
    public static string Cell(string text) => !text.Any(char.IsControl) ? text
        : string.Concat(text.Select(c => char.IsControl(c) ? string.Create(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}") : $"{c}"));

    public override void Write(char value) => Raw.Write(Escape([value]));

    public override void Write(string? value) => Raw.Write(Escape(value));

    public override void Write(char[] buffer, int index, int count) => Raw.Write(Escape(buffer.AsSpan(index, count)));

    public override void WriteLine(string? value) => Raw.WriteLine(Escape(value));

    public override void Flush() => Raw.Flush();
}
