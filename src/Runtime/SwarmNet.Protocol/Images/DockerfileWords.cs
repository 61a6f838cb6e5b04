using System.Text;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Quotes, escapes and variables in the arguments of Dockerfile instructions: <c>$A</c>, <c>${A}</c>, and <c>${A-word}</c> with
/// <c>-</c>, <c>+</c> or <c>?</c> and an optional colon, or with a <see cref="ShellPattern"/>.
/// Errors are <see cref="FormatException"/>.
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

    public char Escape { get; init; } = '\\';

    /// <summary>Quotes are plain characters, as in a here-document.</summary>
    public bool KeepsQuotes { get; init; }

    /// <summary>Splits at white space outside of quotes. The words keep their quotes and escapes.</summary>
    public static IEnumerable<string> Split(string text, char escape = '\\')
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
            else if (text[i] == escape && quote != '\'' && i + 1 < text.Length)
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

    private string ReadUntil(char? end, int depth, bool keepsEscapes = false)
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
                '"' or '\'' when end != '"' && !KeepsQuotes => result.Append(ReadUntil(next, depth)),
                _ when next != Escape => result.Append(next),
                _ when _at == _text.Length => result,
                _ when keepsEscapes => result.Append(next).Append(_text[_at++]),
                _ when end != '"' || _text[_at] is '"' or '$' || _text[_at] == Escape => result.Append(_text[_at++]),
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

        // The shell's special parameters are never set.
        if (_at == start && _at < _text.Length && _text[_at] is '@' or '*' or '#' or '?' or '-' or '$' or '!')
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
        var hasColon = Take(':');
        value = hasColon && value is "" ? null : value;
        var modifier = _at < _text.Length ? _text[_at++] : throw new FormatException("syntax error: missing '}'");
        if (depth > MaxDepth)
        {
            throw new FormatException($"more than {MaxDepth} nested substitutions");
        }

        if (!hasColon && modifier is '#' or '%' or '/')
        {
            var isDoubled = Take(modifier);
            var pattern = ReadUntil(modifier == '/' ? '/' : '}', depth, keepsEscapes: true);
            return modifier switch
            {
                '#' => ShellPattern.TrimStart(value ?? "", pattern, isGreedy: isDoubled),
                '%' => ShellPattern.TrimEnd(value ?? "", pattern, isGreedy: isDoubled),
                _ => ShellPattern.Replace(value ?? "", pattern, ReadUntil('}', depth, keepsEscapes: true), all: isDoubled),
            };
        }

        var word = ReadUntil('}', depth);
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
