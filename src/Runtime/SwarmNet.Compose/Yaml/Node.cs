using System.Globalization;
using System.Text.Json.Nodes;

namespace SwarmNet.Compose.Yaml;

internal enum NodeKind
{
    Null,
    Scalar,
    List,
    Map,
}

/// <summary>The tags <c>!reset</c> and <c>!override</c>. A value that is reset stays in its mapping as a tombstone until all files are merged.</summary>
internal enum MergeTag
{
    None,
    Reset,
    Override,
}

/// <summary>
/// A YAML value that knows where it stands. Immutable, so aliases share it. Scalars stay text: the schema says what they are, not their looks,
/// which is why <c>22:22</c>, <c>no</c> and <c>1.10</c> mean what their writers meant under YAML 1.1 and 1.2 alike.
/// </summary>
internal sealed record Node(NodeKind Kind, SourcePosition At)
{
    private const int NodeWeight = 64;
    private static readonly SortedDictionary<string, Node> s_noEntries = [];

    /// <summary>Of a scalar, else null.</summary>
    public string? Text { get; private init; }

    /// <summary>Written without quotes; once the schema has read it: a number or a boolean.</summary>
    public bool IsPlain { get; private init; }

    public IReadOnlyList<Node> Items { get; private init; } = [];

    /// <summary>In the order of their keys.</summary>
    public IReadOnlyDictionary<string, Node> Entries { get; private init; } = s_noEntries;

    /// <summary>Where its key stands, if it has one.</summary>
    public SourcePosition KeyAt { get; init; } = At;

    public MergeTag Tag { get; init; }

    /// <summary>No file states it, so it overrides nothing.</summary>
    public bool IsDefault { get; init; }

    /// <summary>Of a list's item: a later item with the same key takes its place.</summary>
    public string? MergeKey { get; init; }

    /// <summary>It defines an anchor, so it may stand here only to be used elsewhere.</summary>
    public bool HasAnchor { get; init; }

    /// <summary>Of a variable's name: its value where the name stood. Never written.</summary>
    public string? Resolved { get; init; }

    /// <summary>Characters, and <see cref="NodeWeight"/> for each value, with all aliases written out: what walking it costs.</summary>
    public long Weight { get; private init; } = NodeWeight;

    public int Depth { get; private init; }

    public Node? this[string key] => Entries.GetValueOrDefault(key);

    public static Node Null(SourcePosition at) => new(NodeKind.Null, at);

    public static Node Scalar(SourcePosition at, string text, bool isPlain = false) =>
        new(NodeKind.Scalar, at) { Text = text, IsPlain = isPlain, Weight = NodeWeight + text.Length };

    public static Node List(SourcePosition at, IEnumerable<Node> items)
    {
        var list = items.ToList();
        return new(NodeKind.List, at) { Items = list, Weight = NodeWeight + list.Sum(item => item.Weight), Depth = Above(list) };
    }

    /// <summary>A later entry replaces an earlier one; a value of null takes the key away.</summary>
    public static Node Map(SourcePosition at, params IEnumerable<(string Key, Node? Value)> entries)
    {
        var map = new SortedDictionary<string, Node>(StringComparer.Ordinal);
        foreach (var (key, value) in entries)
        {
            if (value is null)
            {
                map.Remove(key);
            }
            else
            {
                map[key] = value;
            }
        }

        return new(NodeKind.Map, at) { Entries = map, Weight = NodeWeight + map.Sum(entry => entry.Key.Length + entry.Value.Weight), Depth = Above(map.Values) };
    }

    public IEnumerable<(string Key, Node? Value)> Pairs() => Entries.Select(entry => (entry.Key, (Node?)entry.Value));

    /// <summary>This mapping with entries set, or taken away.</summary>
    public Node With(params IEnumerable<(string Key, Node? Value)> entries) => Map(At, Pairs().Concat(entries)).InPlaceOf(this);

    /// <summary>This list or mapping with each value replaced, or taken away; the key of a list's item is its index.</summary>
    public Node Select(Func<string, Node, Node?> change) => Kind switch
    {
        NodeKind.List => List(At, Items.Select((item, i) => change(i.ToString(CultureInfo.InvariantCulture), item)).OfType<Node>()).InPlaceOf(this),
        NodeKind.Map => Map(At, Entries.Select(entry => (entry.Key, change(entry.Key, entry.Value)))).InPlaceOf(this),
        _ => this,
    };

    public Node InPlaceOf(Node other) => this with
    {
        KeyAt = other.KeyAt,
        Tag = other.Tag,
        HasAnchor = other.HasAnchor,
        IsDefault = other.IsDefault,
        MergeKey = other.MergeKey,
    };

    /// <summary>A part of this short form, as a value of the long one; null when it is empty.</summary>
    public Node? Part(string? text) => string.IsNullOrEmpty(text) ? null : Scalar(At, text);

    public JsonNode? ToJson() => Kind switch
    {
        NodeKind.Map => new JsonObject(Entries.Select(entry => KeyValuePair.Create(entry.Key, entry.Value.ToJson()))),
        NodeKind.List => new JsonArray([.. Items.Select(item => item.ToJson())]),
        _ when IsPlain && Text is "true" or "false" => JsonValue.Create(Text == "true"),
        _ when IsPlain && decimal.TryParse(Text, CultureInfo.InvariantCulture, out var number) && number.ToString(CultureInfo.InvariantCulture) == Text =>
            JsonNode.Parse(Text),
        _ => JsonValue.Create(Text),
    };

    /// <summary>For "expected …, found …".</summary>
    public override string ToString() => Kind switch
    {
        NodeKind.Null => "nothing",
        NodeKind.List => "a list",
        NodeKind.Map => "a mapping",
        _ => Text!.Length > 60 ? $"\"{Text[..60]}…\"" : $"\"{Text}\"",
    };

    private static int Above(IEnumerable<Node> children) => 1 + (children.Max(child => (int?)child.Depth) ?? 0);
}
