using System.Text;
using System.Text.RegularExpressions;
using SwarmNet.Engine.Images;
using SwarmNet.EngineApi;

namespace SwarmNet.Features.Builds;

/// <summary>Splits a Dockerfile into instructions, as BuildKit's parser does.</summary>
internal sealed partial class DockerfileParser
{
    private static readonly char[] s_blanks = [' ', '\t', '\r'];

    private readonly string[] _lines;
    private int _next;

    /// <exception cref="ApiException">An instruction is malformed.</exception>
    public DockerfileParser(string text)
    {
        _lines = text.TrimStart('\uFEFF').Split('\n');
        var directives = _lines.Select(line => Directive().Match(line)).TakeWhile(match => match.Success)
            .ToLookup(match => match.Groups[1].Value, match => match.Groups[2].Value, StringComparer.OrdinalIgnoreCase);
        Escape = directives["escape"].FirstOrDefault("\\")[0];
        Frontend = directives["syntax"].FirstOrDefault();
        while (SkipComments())
        {
            var instruction = Split(_next + 1, JoinLines());
            if (instruction.Mistake is { } mistake)
            {
                throw instruction.Error(mistake);
            }

            if (instruction.Keyword.Length > 0)
            {
                Instructions.Add(instruction with { Documents = ReadDocuments(instruction) });
            }
        }
    }

    public char Escape { get; }

    /// <summary>The image that the <c>syntax</c> directive names; null without one.</summary>
    public string? Frontend { get; }

    public List<DockerfileInstruction> Instructions { get; } = [];

    private static DockerfileInstruction Split(int line, string text)
    {
        var parts = Parts().Match(text.Trim(s_blanks));
        var flags = parts.Groups["flag"].Captures.Select(flag => Unquote(flag.Value));
        return new(line, parts.Groups["keyword"].Value.ToUpperInvariant(), [.. flags], parts.Groups["rest"].Value);
    }

    private static string Unquote(string word) => Quoted().Replace(word, "${text}");

    [GeneratedRegex(@"^\s*#\s*([a-zA-Z]+)\s*=\s*(\S+)")]
    private static partial Regex Directive();

    [GeneratedRegex("""^(?<keyword>\S*)\s*((?<flag>--(?>"[^"]*"|'[^']*'|\\.|\S)*)\s*)*(?<rest>.*)""")]
    private static partial Regex Parts();

    [GeneratedRegex("""\\(?<text>.)|"(?<text>[^"]*)"|'(?<text>[^']*)'""")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"^\d*<<-?([^<]*)$")]
    private static partial Regex DocumentStart();

    /// <summary>False at the end of the file.</summary>
    private bool SkipComments()
    {
        while (_next < _lines.Length && _lines[_next].Trim(s_blanks) is "" or ['#', ..])
        {
            _next++;
        }

        return _next < _lines.Length;
    }

    private string JoinLines()
    {
        var text = new StringBuilder();
        while (SkipComments())
        {
            var line = _lines[_next++].TrimEnd(s_blanks);
            if (line[^1] != Escape)
            {
                return text.Append(line).ToString();
            }

            text.Append(line, 0, line.Length - 1);
        }

        return text.ToString();
    }

    private List<HereDocument> ReadDocuments(DockerfileInstruction instruction)
    {
        var inner = instruction.Keyword == "ONBUILD" ? Split(instruction.Line, instruction.Rest) : instruction;
        var words = inner.Keyword is "RUN" or "COPY" or "ADD" ? DockerfileWords.Split(inner.Rest).ToList() : [];
        var documents = new List<HereDocument>();
        foreach (var (index, word) in words.Index().Where(word => DocumentStart().IsMatch(word.Item)))
        {
            var name = DocumentStart().Match(word).Groups[1].Value;
            var isSpaced = name.Length == 0 && index + 1 < words.Count;
            var document = isSpaced ? new HereDocument($"{word} {words[index + 1]}", Unquote(words[index + 1]), "")
                : new HereDocument(word, Unquote(name), "");
            var end = Array.FindIndex(
                _lines, _next, line => (document.StripsTabs ? line.TrimStart('\t') : line).TrimEnd('\r') == document.Name);
            if (end >= 0 && document.Name.Length > 0)
            {
                documents.Add(document with { Lines = string.Concat(_lines[_next..end].Select(line => line + "\n")) });
                _next = end + 1;
            }
            else if (inner.Rest.Contains("((", StringComparison.Ordinal))
            {
                // A shift in the shell's arithmetic.
                break;
            }
            else
            {
                throw instruction.Error($"unterminated heredoc: end it with a line \"{document.Name}\"");
            }
        }

        return documents;
    }
}
