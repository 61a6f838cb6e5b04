using System.Globalization;
using System.Text;

namespace SwarmNet.Protocol.Templates;

/// <summary>The text of a template with a place in it: finds the actions between <c>{{</c> and <c>}}</c>, and reads their words.</summary>
internal sealed class TemplateReader(string text, string name, TemplateBudget budget)
{
    /// <summary>Blocks and parentheses within each other: each costs the reader, and later the template's run, some of the stack.</summary>
    private const int MaxDepth = 100;

    private readonly string _text = text;
    private int _depth;
    private int _actionStart;

    /// <summary>Where the next character is read.</summary>
    public int At { get; set; }

    /// <summary>Where the text of the action ends.</summary>
    public int End { get; private set; }

    /// <summary>Whether the action has more to read.</summary>
    public bool HasMore => At < End;

    public char Current => _text[At];

    /// <summary>The rest of the action.</summary>
    public ReadOnlySpan<char> Rest => _text.AsSpan(At, Math.Max(0, End - At));

    public static bool IsName(char c) => char.IsLetterOrDigit(c) || c == '_';

    /// <summary>Reading costs as running does: a template of a million actions is no cheaper than a loop.</summary>
    public void Step() => budget.Step();

    /// <summary>The plain text before the next action, which is opened; false when there is none, and the text is the last.</summary>
    public bool NextAction(out string plain, out bool trimAfter)
    {
        var open = _text.IndexOf("{{", At, StringComparison.Ordinal);
        plain = open < 0 ? _text[At..] : _text[At..open];
        trimAfter = false;
        if (open < 0)
        {
            At = _text.Length;
            return false;
        }

        _actionStart = open;
        At = open + 2;
        if (At + 1 < _text.Length && _text[At] == '-' && char.IsWhiteSpace(_text[At + 1]))
        {
            plain = plain.TrimEnd();
            At++;
        }

        OpenAction(out trimAfter);
        SkipBlanks();
        return true;
    }

    public bool TrimsAfter()
    {
        if (End - 2 >= At && _text[End - 1] == '-' && char.IsWhiteSpace(_text[End - 2]))
        {
            End -= 2;
            return true;
        }

        return _text[End] != '}';
    }

    public void CloseAction(bool trimAfter)
    {
        if (_text.AsSpan(At, Math.Max(0, End - At)).Trim() is { Length: > 0 } left && !left.StartsWith("/*"))
        {
            throw Error($"unexpected {left.ToString()} in operand");
        }

        At = _text.IndexOf("}}", End, StringComparison.Ordinal) + 2;
        if (trimAfter)
        {
            while (At < _text.Length && char.IsWhiteSpace(_text[At]))
            {
                At++;
            }
        }
    }

    public void SkipBlanks()
    {
        while (At < End && char.IsWhiteSpace(_text[At]))
        {
            At++;
        }
    }

    public string Keyword()
    {
        var start = At;
        while (At < End && (char.IsLetterOrDigit(_text[At]) || _text[At] == '_'))
        {
            At++;
        }

        var word = _text[start..At];
        if (word is "end" or "else" or "if" or "with" or "range" or "break" or "continue")
        {
            SkipBlanks();
            return word;
        }

        if (word is "define" or "block" or "template")
        {
            throw Error($"{{{{{word}}}}} is not supported");
        }

        At = start;
        return "";
    }

    public string Name()
    {
        var start = At;
        while (At < End && IsName(_text[At]))
        {
            At++;
        }

        return _text[start..At];
    }

    public string StringLiteral(char quote)
    {
        var result = new StringBuilder();
        for (At++; At < End; At++)
        {
            var c = _text[At];
            if (c == quote)
            {
                At++;
                return result.ToString();
            }

            if (c == '\\' && quote == '"' && At + 1 < End)
            {
                At++;
                result.Append(_text[At] switch
                {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    '"' or '\\' => _text[At],
                    var other => throw Error($"unknown escape sequence \\{other} in a string: \\n, \\t, \\r, \\\" and \\\\ are known"),
                });
                continue;
            }

            result.Append(c);
        }

        throw Error("unterminated quoted string");
    }

    /// <summary>A character constant, <c>'x'</c>: its number.</summary>
    public long Character()
    {
        if (Rest is not [_, var character, '\'', ..])
        {
            throw Error("malformed character constant");
        }

        At += 3;
        return character;
    }

    public object Number()
    {
        var start = At++;
        while (At < End && (char.IsLetterOrDigit(_text[At]) || _text[At] == '.'))
        {
            At++;
        }

        var text = _text[start..At];
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer))
        {
            return integer;
        }

        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var real)
            ? real
            : throw Error($"bad number syntax: \"{text}\"");
    }

    /// <summary>One more block or parenthesis within the others, until <see cref="Leave"/>.</summary>
    public void Enter()
    {
        if (++_depth > MaxDepth)
        {
            throw Error($"more than {MaxDepth} blocks or parentheses are within each other");
        }
    }

    public void Leave() => _depth--;

    public TemplateException Error(string message)
    {
        var line = _text.AsSpan(0, Math.Min(_actionStart, _text.Length)).Count('\n') + 1;
        return new TemplateException($"template: {name}:{line}: {message}");
    }

    private void OpenAction(out bool trimAfter)
    {
        var quote = '\0';
        var comment = _text.AsSpan(At).TrimStart().StartsWith("/*") ? _text.IndexOf("*/", At, StringComparison.Ordinal) : At;
        for (var i = comment < 0 ? _text.Length : comment; i < _text.Length; i++)
        {
            var c = _text[i];
            if (quote != '\0')
            {
                if (c == '\\' && quote != '`')
                {
                    i++;
                }
                else if (c == quote)
                {
                    quote = '\0';
                }
            }
            else if (c is '"' or '`' or '\'')
            {
                quote = c;
            }
            else if (c == '}' && i + 1 < _text.Length && _text[i + 1] == '}')
            {
                End = i;
                trimAfter = TrimsAfter();
                return;
            }
        }

        throw Error("unclosed action");
    }
}
