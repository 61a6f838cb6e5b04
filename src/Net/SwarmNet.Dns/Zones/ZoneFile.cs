using System.Text;

namespace SwarmNet.Dns;

/// <summary>
/// Master files (RFC 1035 §5) with <c>$ORIGIN</c>, <c>$TTL</c> (RFC 2308 §4) and unknown types (RFC 3597 §5). <see cref="Load"/> also
/// follows <c>$INCLUDE</c>, whereas a text cannot name a file. <c>$GENERATE</c> is refused.
/// </summary>
/// <remarks>
/// Without <c>$TTL</c>, a record takes the last TTL before it. If no TTL is given up to the SOA, its minimum acts as <c>$TTL</c>.
/// </remarks>
public sealed class ZoneFile
{
    private readonly string _text;
    private readonly Action<DnsRecord> _add;
    private readonly ZoneSource? _source;
    private int _at;
    private DnsName _origin;
    private DnsName? _owner;
    private uint? _defaultTtl;
    private uint? _lastTtl;

    private ZoneFile(string text, DnsName origin, Action<DnsRecord> add, ZoneSource? source) =>
        (_text, _origin, _add, _source) = (text.TrimStart('\uFEFF'), origin, add, source);

    /// <summary>The records in their order. Names without a final dot are below <paramref name="origin"/> until the file says another.</summary>
    /// <exception cref="FormatException">The message starts with the line.</exception>
    public static IReadOnlyList<DnsRecord> Parse(string text, DnsName origin)
    {
        List<DnsRecord> records = [];
        Read(text, origin, records.Add);
        return records;
    }

    /// <summary>As <see cref="Parse"/>, for a file. The path of an <c>$INCLUDE</c> is relative to the file that has it.</summary>
    /// <exception cref="FormatException">The message starts with file and line. At most 1,000 files are included, 8 deep.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static IReadOnlyList<DnsRecord> Load(string path, DnsName origin)
    {
        List<DnsRecord> records = [];
        Read(ZoneSource.Open(path), origin, records.Add);
        return records;
    }

    internal static void Read(string text, DnsName origin, Action<DnsRecord> add) => new ZoneFile(text, origin, add, null).ReadAll();

    internal static void Read(ZoneSource source, DnsName origin, Action<DnsRecord> add) =>
        new ZoneFile(source.Text, origin, add, source).ReadAll();

    private void ReadAll()
    {
        while (_at < _text.Length)
        {
            var start = _at;
            try
            {
                if (Words() is { Count: > 0 } words && Entry(words, hasOwner: _text[start] is not (' ' or '\t')) is { } record)
                {
                    _add(record);
                }
            }
            catch (FormatException error)
            {
                var file = _source is null ? "" : $"{_source.Name}, ";
                throw new FormatException($"{file}line {_text.AsSpan(0, start).Count('\n') + 1}: {error.Message}", error);
            }
        }
    }

    // The included file changes neither the origin nor the owner of this one (RFC 1035 §5.1).
    private void Include(Queue<string> words)
    {
        if (_source is null || words.Count is not (1 or 2))
        {
            throw new FormatException(_source is null
                ? "$INCLUDE works only in a file: use DnsZone.Load or ZoneFile.Load"
                : "expected $INCLUDE FILE, and an optional origin");
        }

        var source = _source.Include(Encoding.UTF8.GetString(RecordText.Unquote(words.Dequeue())));
        var origin = words.TryDequeue(out var name) ? DnsName.Parse(name, _origin) : _origin;
        new ZoneFile(source.Text, origin, _add, source) { _owner = _owner, _defaultTtl = _defaultTtl, _lastTtl = _lastTtl }.ReadAll();
    }

    private DnsRecord? Entry(Queue<string> words, bool hasOwner)
    {
        if (words.Peek().Equals("$INCLUDE", StringComparison.OrdinalIgnoreCase))
        {
            words.Dequeue();
            Include(words);
            return null;
        }

        if (words.Peek().StartsWith('$'))
        {
            (_origin, _defaultTtl) = (words.Dequeue().ToUpperInvariant(), words.Count) switch
            {
                ("$ORIGIN", 1) => (DnsName.Parse(words.Peek(), _origin), _defaultTtl),
                ("$TTL", 1) => (_origin, RecordText.Seconds(words.Peek())),
                var (other, _) => throw new FormatException($"expected $ORIGIN NAME, $TTL SECONDS or $INCLUDE FILE, found {other}"),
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
                var data = RecordText.Read(type, words, _origin);
                if (type == DnsType.SOA && (_defaultTtl ?? _lastTtl) is null && data.Length > 4)
                {
                    // Before $TTL existed, the SOA's minimum was the default (RFC 2308 §4).
                    _defaultTtl = RecordText.Number(data[^4..]);
                }

                return new DnsRecord(_owner, type, data, ttl ?? _defaultTtl ?? _lastTtl ?? DnsRecord.DefaultTtl);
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
