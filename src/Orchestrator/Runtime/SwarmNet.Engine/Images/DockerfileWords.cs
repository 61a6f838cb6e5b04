using System.Text;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Quotes, escapes and variables in the arguments of Dockerfile instructions: <c>$A</c>, <c>${A}</c>, and <c>${A-word}</c> with
/// <c>-</c>, <c>+</c> or <c>?</c> and an optional colon. Errors are <see cref="FormatException"/>.
/// </summary>
internal sealed class DockerfileWords
{
    private const int MaxDepth = 32;

    // For all expansions together, because each can double a variable.
    private int _budget = 1 << 20;
    private string _text = "";
    private int _at;

    /// <summary>The variables, each <c>NAME=value</c>.</summary>
    public IReadOnlyList<string> Environment { get; set; } = [];

    /// <summary>Splits at white space outside of quotes. The words keep their quotes and escapes.</summary>
    public static IEnumerable<string> Split(string text)
    {
        var (start, quote) = (0, '\0');
        for (var i = 0; i <= text.Length; i++)
        {
            if (i == text.Length || (quote == 0 && char.IsWhiteSpace(text[i])))
            {
                if (i > start)
                {
                    yield return text[start..i];
                }

                start = i + 1;
            }
            else if (text[i] == '\\' && quote != '\'' && i + 1 < text.Length)
            {
                i++;
            }
            else if (text[i] is '"' or '\'' && (quote == 0 || quote == text[i]))
            {
                quote = quote == 0 ? text[i] : '\0';
            }
        }
    }

    public string Expand(string word)
    {
        (_text, _at) = (word, 0);
        return ReadUntil(null, 0);
    }

    private string ReadUntil(char? end, int depth)
    {
        var result = new StringBuilder();
        while (_at < _text.Length)
        {
            var next = _text[_at++];
            if (next == end)
            {
                return result.ToString();
            }

            _ = next switch
            {
                _ when end == '\'' => result.Append(next),
                '$' => result.Append(ReadVariable(depth + 1)),
                '"' or '\'' when end != '"' => result.Append(ReadUntil(next, depth)),
                '\\' when _at == _text.Length => result,
                '\\' when end != '"' || _text[_at] is '"' or '$' or '\\' => result.Append(_text[_at++]),
                _ => result.Append(next),
            };
        }

        return end is null ? result.ToString() : throw new FormatException($"unexpected end of statement while looking for matching {end}");
    }

    private string ReadVariable(int depth)
    {
        var hasBraces = Take('{');
        var start = _at;
        while (_at < _text.Length && (char.IsLetterOrDigit(_text[_at]) || _text[_at] == '_'))
        {
            _at++;
        }

        var name = _text[start.._at];
        if (name.Length == 0)
        {
            return hasBraces ? throw new FormatException("syntax error: bad substitution") : "$";
        }

        var value = Environment.LastOrDefault(variable => variable.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];
        value = !hasBraces || Take('}') ? value ?? "" : Modify(name, value, depth);
        _budget -= value.Length;
        return _budget >= 0 ? value : throw new FormatException("the variables expand to more than 1 MiB");
    }

    private string Modify(string name, string? value, int depth)
    {
        value = Take(':') && value is "" ? null : value;
        var modifier = _at < _text.Length ? _text[_at++] : throw new FormatException("syntax error: missing '}'");
        var word = depth <= MaxDepth ? ReadUntil('}', depth) : throw new FormatException($"more than {MaxDepth} nested substitutions");
        return modifier switch
        {
            '-' => value ?? word,
            '+' => value is null ? "" : word,
            '?' => value ?? throw new FormatException($"{name}: {(word.Length > 0 ? word : "is not allowed to be unset")}"),
            _ => throw new FormatException($"unsupported modifier ({modifier}) in substitution"),
        };
    }

    private bool Take(char expected)
    {
        var isNext = _at < _text.Length && _text[_at] == expected;
        _at += isNext ? 1 : 0;
        return isNext;
    }
}
