namespace SwarmNet.Dns;

/// <summary>Master files (RFC 1035 §5) with <c>$ORIGIN</c>, <c>$TTL</c> (RFC 2308 §4) and unknown types (RFC 3597 §5). <c>$INCLUDE</c> and <c>$GENERATE</c> are refused.</summary>
public sealed class ZoneFile
{
    private readonly string _text;
    private int _at;
    private DnsName _origin;
    private DnsName? _owner;
    private uint? _defaultTtl;
    private uint _lastTtl = DnsRecord.DefaultTtl;

    private ZoneFile(string text, DnsName origin) => (_text, _origin) = (text, origin);

    /// <summary>The records in their order. Names without a final dot are below <paramref name="origin"/> until the file says another.</summary>
    /// <exception cref="FormatException">The message starts with the line.</exception>
    public static IReadOnlyList<DnsRecord> Parse(string text, DnsName origin)
    {
        List<DnsRecord> records = [];
        Read(text, origin, records.Add);
        return records;
    }

    internal static void Read(string text, DnsName origin, Action<DnsRecord> add)
    {
        for (var file = new ZoneFile(text, origin); file._at < text.Length;)
        {
            var start = file._at;
            try
            {
                if (file.Words() is { Count: > 0 } words && file.Entry(words, hasOwner: text[start] is not (' ' or '\t')) is { } record)
                {
                    add(record);
                }
            }
            catch (FormatException error)
            {
                throw new FormatException($"line {text.AsSpan(0, start).Count('\n') + 1}: {error.Message}", error);
            }
        }
    }

    private DnsRecord? Entry(Queue<string> words, bool hasOwner)
    {
        if (words.Peek().StartsWith('$'))
        {
            (_origin, _defaultTtl) = (words.Dequeue().ToUpperInvariant(), words.Count) switch
            {
                ("$ORIGIN", 1) => (DnsName.Parse(words.Peek(), _origin), _defaultTtl),
                ("$TTL", 1) => (_origin, RecordText.Seconds(words.Peek())),
                var (other, _) => throw new FormatException($"expected $ORIGIN NAME or $TTL SECONDS, found {other}"),
            };
            return null;
        }

        _owner = hasOwner ? DnsName.Parse(words.Dequeue(), _origin) : _owner ?? throw new FormatException("expected a name at the very start of the first record's line");
        uint? ttl = null;
        while (words.TryDequeue(out var word))
        {
            if (ttl is null && char.IsAsciiDigit(word[0]))
            {
                ttl = _lastTtl = RecordText.Seconds(word);
            }
            else if (word.ToUpperInvariant() is not ("IN" or "CLASS1"))
            {
                var type = RecordText.Type(word);
                return new DnsRecord(_owner, type, RecordText.Read(type, words, _origin), ttl ?? _defaultTtl ?? _lastTtl);
            }
        }

        throw new FormatException("expected a type and its data");
    }

    /// <summary>To the end of the line, or of that on which parentheses close. Quotes and escapes stay in the words.</summary>
    private Queue<string> Words()
    {
        Queue<string> words = [];
        var isOpen = false;
        while (_at < _text.Length && _text[_at++] is var c && (c != '\n' || isOpen))
        {
            if (c == ';')
            {
                _at = _text.IndexOf('\n', _at) is >= 0 and var end ? end : _text.Length;
            }
            else if (c is '(' or ')')
            {
                isOpen = isOpen == (c == ')') ? !isOpen : throw new FormatException($"this {c} has no partner");
            }
            else if (!EndsWord(c))
            {
                words.Enqueue(Word(--_at));
            }
        }

        return isOpen ? throw new FormatException("a ( is not closed") : words;
    }

    private string Word(int start)
    {
        var isQuoted = false;
        while (_at < _text.Length && _text[_at] is var c && (isQuoted ? c != '\n' : !EndsWord(c)))
        {
            _at = Math.Min(_at + (c == '\\' ? 2 : 1), _text.Length);
            if (c == '"' && !(isQuoted = !isQuoted))
            {
                break;
            }
        }

        return isQuoted ? throw new FormatException("a \" is not closed") : _text[start.._at];
    }

    private static bool EndsWord(char c) => c is ' ' or '\t' or '\r' or '\n' or ';' or '(' or ')';
}
