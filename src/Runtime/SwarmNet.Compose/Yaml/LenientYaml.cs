using System.Text;

namespace SwarmNet.Compose.Yaml;

/// <summary>
/// Rewrites what Docker's parser (go-yaml) accepts beyond YAML 1.2: quoted texts and brackets that continue at any indentation,
/// a comment without a space before it, a lone dash in brackets, and the escape <c>\'</c>. Every line keeps its number.
/// </summary>
internal sealed class LenientYaml(string file, string text, Action<long, SourcePosition> spend)
{
    private readonly StringBuilder _result = new();
    private int _index;
    private int _line = 1;
    private int _lineStart;
    private int _brackets;

    /// <summary>The column of the key or dash that the current value belongs to.</summary>
    private int _parent = -1;

    private int Column => _index - _lineStart;

    private SourcePosition At => new(file, _line, Column + 1);

    /// <exception cref="ComposeException">A line is indented with a tab.</exception>
    public string Rewrite()
    {
        // Where the current key or value starts, with its anchor and tag.
        int? start = null;
        while (_index < text.Length)
        {
            var next = text[_index];
            if (next is '\n' or '\r' or ' ' or '\t')
            {
                start = next == '\n' && _brackets == 0 ? null : start;
                Blank();
            }
            else if (next == '#')
            {
                _result.Append(_index > 0 && !char.IsWhiteSpace(text[_index - 1]) ? " " : "");
                CopyWhile(c => c != '\n');
            }
            else if (_brackets == 0 && next is '-' or '?' or ':' && IsBlank(1))
            {
                (_parent, start) = (next == ':' ? start ?? Column : Column, null);
                Copy();
            }
            else
            {
                start ??= Column;
                Token(next);
            }
        }

        return _result.ToString();
    }

    private void Token(char first)
    {
        switch (first)
        {
            case '"' or '\'':
                Quoted(first);
                break;
            case '[' or '{' or ']' or '}':
                _brackets = Math.Max(0, _brackets + (first is '[' or '{' ? 1 : -1));
                Copy();
                break;
            case ',' or ':' when _brackets > 0:
                Copy();
                break;
            case '-' when _brackets > 0 && Peek(1) is ',' or ']' or '}':
                _result.Append("'-'");
                _index++;
                break;
            case '&' or '*' or '!':
                CopyWhile(c => !char.IsWhiteSpace(c) && !IsFlowIndicator(c));
                break;
            case '|' or '>' when _brackets == 0:
                CopyWhile(c => !char.IsWhiteSpace(c) && c != '#');
                _result.Append(Peek(0) == '#' ? " " : "");
                CopyWhile(c => c != '\n');
                CopyDeeperLines(isPlain: false);
                break;
            default:
                Plain();
                break;
        }
    }

    private void Blank()
    {
        if (text[_index] == '\n' && _brackets > 0)
        {
            CopyAndIndent();
        }
        else if (text[_index] is ' ' or '\t')
        {
            var length = text.AsSpan(_index).IndexOfAnyExcept(' ', '\t') is >= 0 and var end ? end : text.Length - _index;
            if (Column == 0 && _brackets == 0 && Peek(length) is not ('\r' or '\n' or '#' or '\0')
                && text.AsSpan(_index, length).IndexOf('\t') is >= 0 and var tab)
            {
                throw new ComposeException(new(file, _line, tab + 1), "this line is indented with a tab, which YAML forbids: use spaces");
            }

            _result.Append(' ', length);
            _index += length;
        }
        else
        {
            Copy();
        }
    }

    private void Quoted(char quote)
    {
        Copy();
        while (_index < text.Length && (text[_index] != quote || (quote == '\'' && Peek(1) == quote)))
        {
            if (quote == '"' && text[_index] == '\\' && Peek(1) == '\'')
            {
                _index++;
            }
            else if (text[_index] == (quote == '"' ? '\\' : quote))
            {
                Copy();
            }

            CopyAndIndent();
        }

        Copy();
    }

    private void Plain()
    {
        var isDocumentMarker = Column == 0 && IsBlank(3) && text.AsSpan(_index) is ['-', '-', '-', ..] or ['.', '.', '.', ..];
        Copy();
        CopyWhile(c => c != '\n' && !(c == ':' && IsBlank(1)) && !(c is ' ' or '\t' && Peek(1) == '#') && !IsFlowIndicator(c));
        if (isDocumentMarker)
        {
            _parent = -1;
        }
        else if (_brackets == 0 && _parent >= 0 && Peek(0) == '\n')
        {
            CopyDeeperLines(isPlain: true);
        }
    }

    /// <summary>The further lines of a text without quotes, in which quotes and brackets mean nothing.</summary>
    private void CopyDeeperLines(bool isPlain)
    {
        while (_index < text.Length)
        {
            var indent = text.AsSpan(_index + 1).IndexOfAnyExcept(' ');
            if (indent < 0 || (isPlain && Peek(1 + indent) == '#') || (indent <= _parent && Peek(1 + indent) is not ('\r' or '\n')))
            {
                return;
            }

            Copy();
            CopyWhile(c => c != '\n');
        }
    }

    private bool IsFlowIndicator(char c) => _brackets > 0 && c is ',' or '[' or ']' or '{' or '}';

    private char Peek(int offset) => _index + offset < text.Length ? text[_index + offset] : '\0';

    private bool IsBlank(int offset) => Peek(offset) is ' ' or '\t' or '\r' or '\n' or '\0';

    private void CopyWhile(Func<char, bool> wanted)
    {
        while (_index < text.Length && wanted(text[_index]))
        {
            Copy();
        }
    }

    private void CopyAndIndent()
    {
        Copy();
        if (Column == 0)
        {
            spend(_parent + 2, At);
            _result.Append(' ', _parent + 2);
        }
    }

    private void Copy()
    {
        if (_index < text.Length)
        {
            _result.Append(text[_index]);
            (_line, _lineStart) = text[_index++] == '\n' ? (_line + 1, _index) : (_line, _lineStart);
        }
    }
}
