using System.Collections;
using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Compose.Schema;

/// <summary>A mapping of known options, and of extensions (<c>x-</c>). An option without a value is as if it were not there.</summary>
/// <param name="expand">Gives the mapping for a short form, and fills in defaults; sees every value first.</param>
/// <param name="replacedBy">An option that the others belong to: when a later file changes it, nothing of the earlier ones stays.</param>
internal sealed class ObjectShape(Func<Node, Scope, Node>? expand = null, string? replacedBy = null) : Shape, IEnumerable<KeyValuePair<string, Shape>>
{
    private readonly Dictionary<string, Shape> _options = new(StringComparer.Ordinal);
    private readonly List<string> _required = [];

    /// <summary>Options of one shape, with blanks between them; <c>!</c> after a name makes it required.</summary>
    public void Add(string names, Shape shape)
    {
        foreach (var name in names.Split(' '))
        {
            _options.Add(name.TrimEnd('!'), shape);
            _required.AddRange(name.EndsWith('!') ? [name[..^1]] : []);
        }
    }

    public void Add(IEnumerable<(string Names, Shape Shape)> options) =>
        options.ToList().ForEach(option => Add(option.Names, option.Shape));

    public bool Requires(string option) => _required.Contains(option);

    public IEnumerator<KeyValuePair<string, Shape>> GetEnumerator() => _options.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public static bool IsExtension(string key) => key.StartsWith("x-", StringComparison.Ordinal);

    protected override Node Normalize(Node node, string path, Scope scope)
    {
        node = node.Kind == NodeKind.Null ? Node.Map(node.At) : node;
        node = expand?.Invoke(node, scope) ?? node;
        if (node.Kind != NodeKind.Map)
        {
            throw Expected("a mapping", node);
        }

        var empty = node.Entries.Where(entry => entry.Value is { Tag: MergeTag.None } and ({ Kind: NodeKind.Null } or { Text: "" }));
        foreach (var (key, value) in empty)
        {
            if (_options.ContainsKey(key) && LabelRegistry.FindMeant(key) is { IsProtection: true } label)
            {
                scope.Sources.Warn(value.KeyAt, $"{Below(path, key)} is empty, so it protects nothing: expected {label.Expected}");
            }
        }

        var read = node.Select((key, value) => _options.GetValueOrDefault(key) switch
        {
            null => IsExtension(key) ? value : throw Error(value.KeyAt, path, $"unknown option \"{key}\"{Advice(key, value)}"),
            ListShape { IsReplaced: true } when value.Kind == NodeKind.Null => value with { Tag = MergeTag.Reset },
            _ when value is { Kind: NodeKind.Null, Tag: MergeTag.None } => null,
            { IsEmptyNone: true } when value is { Text: "", Tag: MergeTag.None } => null,
            var shape => shape.Read(value, Below(path, key), scope),
        });
        return _required.Find(name => read[name] is null or { Tag: MergeTag.Reset }) is { } missing ? throw new FormatException($"\"{missing}\" is missing") : read;
    }

    protected override Node Combine(Node under, Node over)
    {
        if (replacedBy is not null && under[replacedBy]?.Text is { } before && over[replacedBy]?.Text is { } after && before != after)
        {
            return over;
        }

        under = WithoutTwins(under, over);
        return under.With(over.Select((key, value) => _options.GetValueOrDefault(key)?.Merge(under[key], value) ?? value).Pairs());
    }

    /// <summary>A key of ours and its label are one option, so a later file's replaces an earlier file's in either form.</summary>
    private Node WithoutTwins(Node under, Node over)
    {
        foreach (var word in KnownLabels.All.Where(word => word.ComposeKey is { } key && _options.ContainsKey(key)))
        {
            if (over["labels"]?[word.Name]?.Text is not null && under[word.ComposeKey!] is not null)
            {
                under = under.With((word.ComposeKey!, null));
            }

            if (over[word.ComposeKey!]?.Text is { Length: > 0 } && under["labels"]?[word.Name] is not null)
            {
                under = under.With(("labels", under["labels"]!.With((word.Name, null))));
            }
        }

        return under;
    }

    private string Advice(string key, Node value) =>
        Home(key) is { } home ? $": it belongs under \"{home}\""
        : Spelling.Suggest(key, _options.Keys)
        ?? (value["image"] is not null ? ": if it is a service, it belongs directly under \"services\""
            : _options.Count <= 12 ? $": expected one of {string.Join(", ", _options.Keys.Where(name => !IsExtension(name)))}"
            : ": options of your own must start with x-");

    /// <summary>Where below this mapping an option is known: it may lack its indentation.</summary>
    private string? Home(string key) => _options
        .Select(option => option.Value is not ObjectShape inner ? null : inner._options.ContainsKey(key) ? option.Key : inner.Home(key) is { } rest ? $"{option.Key}.{rest}" : null)
        .FirstOrDefault(home => home is not null);
}
