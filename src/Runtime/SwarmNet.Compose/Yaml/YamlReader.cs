using SwarmNet.Compose.Schema;
using SwarmNet.Grammar;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace SwarmNet.Compose.Yaml;

/// <summary>Makes nodes of YamlDotNet's events: anchors, merge keys (<c>&lt;&lt;</c>) and Compose's tags.</summary>
/// <param name="file">For positions.</param>
/// <param name="text">The file's content.</param>
/// <param name="spend">Told the weight of every alias; throws when there was too much.</param>
internal sealed class YamlReader(string file, string text, Action<long, SourcePosition> spend)
{
    public const int MaxDepth = 64;
    public const int MaxKeyLength = 1000;
    private const string Core = "tag:yaml.org,2002:";

    private readonly Dictionary<string, Node> _anchors = new(StringComparer.Ordinal);
    private Parser _parser = new(new StringReader(text));
    private SourcePosition _at = new(file, 1, 1);
    private bool _hasSyntaxError;

    /// <summary>The documents that are not empty.</summary>
    public List<Node> Read()
    {
        try
        {
            return Documents();
        }
        catch (ComposeException) when (_hasSyntaxError)
        {
            _parser = new(new StringReader(new LenientYaml(file, text, spend).Rewrite()));
            _anchors.Clear();
            return Documents();
        }
    }

    private List<Node> Documents()
    {
        List<Node> documents = [];
        for (var next = Next(); next is not StreamEnd; next = Next())
        {
            if (next is DocumentStart && Value(Next(), 0) is { Kind: not NodeKind.Null } document)
            {
                documents.Add(document);
            }
        }

        return documents;
    }

    private ParsingEvent Next()
    {
        spend(16, _at);
        try
        {
            var next = _parser.MoveNext() ? _parser.Current! : new StreamEnd();
            _at = Position(next.Start);
            return next;
        }
        catch (YamlException error)
        {
            _hasSyntaxError = true;
            throw new ComposeException(Position(error.Start), $"this is not YAML: {error.Message}");
        }
        catch (Exception error) when (error is InvalidOperationException or ArgumentException or OverflowException or FormatException)
        {
            // The parser says some mistakes in this way.
            _hasSyntaxError = true;
            throw new ComposeException(_at, "what follows here is not YAML: look for a bracket or a quote that is not closed");
        }
    }

    private SourcePosition Position(Mark mark) => new(file, (int)mark.Line, (int)mark.Column);

    private Node Value(ParsingEvent start, int depth)
    {
        var at = _at;
        var node = start switch
        {
            _ when depth > MaxDepth => throw TooDeep(),
            AnchorAlias alias => Alias(alias.Value.Value, depth),
            Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" } scalar when scalar.Tag != Core + "str" => Node.Null(at),
            Scalar scalar => Node.Scalar(at, scalar.Value, scalar.Style == ScalarStyle.Plain && scalar.Tag != Core + "str"),
            SequenceStart => Node.List(at, Items(depth + 1)),
            MappingStart => Node.Map(at, Entries(depth + 1)),
            _ => throw new ComposeException(at, "this is not YAML: expected a value"),
        };
        if (start is NodeEvent { Tag.IsEmpty: false } tagged)
        {
            node = tagged.Tag.Value.Replace(Core, "!!", StringComparison.Ordinal) switch
            {
                "!reset" => Node.Null(at) with { Tag = MergeTag.Reset },
                "!override" => node with { Tag = MergeTag.Override },
                "!" or "!!str" or "!!int" or "!!float" or "!!bool" or "!!null" or "!!seq" or "!!map" or "!!merge" or "!!timestamp" => node,
                var tag => throw new ComposeException(at, $"unknown tag {tag}: expected !reset or !override; a text that starts with ! needs quotes"),
            };
        }

        if (start is NodeEvent { Anchor.IsEmpty: false } anchored)
        {
            _anchors[anchored.Anchor.Value] = node;
            return node with { HasAnchor = true };
        }

        return node;
    }

    private Node Alias(string name, int depth)
    {
        var node = _anchors.GetValueOrDefault(name)
            ?? throw new ComposeException(_at, $"no value before this one has the anchor &{name}{Spelling.Suggest(name, _anchors.Keys)}");
        spend(node.Weight, _at);
        return depth + node.Depth > MaxDepth ? throw TooDeep() : node;
    }

    private IEnumerable<Node> Items(int depth)
    {
        for (var next = Next(); next is not SequenceEnd; next = Next())
        {
            yield return Value(next, depth);
        }
    }

    private IEnumerable<(string, Node?)> Entries(int depth)
    {
        Dictionary<string, Node> own = new(StringComparer.Ordinal);
        List<Node> merged = [];
        for (var next = Next(); next is not MappingEnd; next = Next())
        {
            var key = Value(next, depth);
            if (key.Text is not { Length: <= MaxKeyLength })
            {
                throw new ComposeException(key.At, key.Kind == NodeKind.Map
                    ? "expected a key, found a mapping: a text that starts with {{ needs quotes"
                    : $"expected a key of at most {MaxKeyLength} characters, found {key}");
            }

            var value = Value(Next(), depth);
            if (key is { Text: "<<", IsPlain: true })
            {
                // In a list the first one wins. Several merge keys are not YAML, but old files have them, and there the last one won.
                merged.AddRange((value.Kind == NodeKind.List ? value.Items.Reverse() : [value]).Select(source =>
                    source.Kind == NodeKind.Map ? source : throw new ComposeException(key.At, $"<< takes a mapping or a list of them, found {source}")));
            }
            else if (!own.TryAdd(key.Text, value with { KeyAt = key.At }))
            {
                throw new ComposeException(key.At, $"{key} is already given in line {own[key.Text].KeyAt.Line}: keep one of them");
            }
        }

        return merged.SelectMany(source => source.Pairs()).Concat(own.Select(entry => (entry.Key, (Node?)entry.Value)));
    }

    private ComposeException TooDeep() => new(_at, $"values are nested more than {MaxDepth} deep");
}
