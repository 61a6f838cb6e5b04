using System.Globalization;
using SwarmNet.Compose.Notation;
using SwarmNet.Compose.Schema;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Conversion;

/// <summary>
/// A place in a checked model that remembers what was asked of it. Whatever the conversion never asked for is reported afterwards, so no option
/// can be swallowed by forgetting it. Absent options are options too; what is absent, empty or false reads as null, as the Engine API leaves it out.
/// </summary>
internal sealed class Option(Node? node, Option? parent = null, string key = "")
{
    private readonly Dictionary<string, Option> _asked = new(StringComparer.Ordinal);
    private List<Option>? _items;

    public Node? Node => node;

    public string Key => key;

    public Option? Parent => parent;

    public string Path => parent is null ? "" : Shape.Below(parent.Path, key);

    public SourcePosition At => node?.KeyAt ?? parent!.At;

    public bool Exists => node is not null;

    public string? Text => node?.Text is { Length: > 0 } text ? text : null;

    public bool IsTrue => Text == "true";

    public bool? TrueOrNull => IsTrue ? true : null;

    public bool? Switch => Exists ? IsTrue : null;

    public long? Number => Text is null ? null : ValueShape.ParseWhole(Text);

    public ulong? Count => (ulong?)Number;

    public long? NanoCpus => Text is null ? null : Quantity.NanoCpus(Text);

    public TimeSpan? Duration => Text is null ? null : TimeSpan.FromTicks(GoDuration.Parse(Text) / TimeSpan.NanosecondsPerTick);

    public List<Option> Items => _items ??= [.. (node?.Items ?? []).Select((item, i) => new Option(item, this, i.ToString(CultureInfo.InvariantCulture)))];

    public IEnumerable<string> Keys => node?.Entries.Keys ?? [];

    public IEnumerable<Option> Entries => Keys.Select(name => this[name]);

    public List<string>? Texts => Items.Select(item => item.Text ?? "").OrNull();

    public SortedDictionary<string, string>? Pairs => Keys.Any() ? new(Entries.ToDictionary(entry => entry.Key, entry => entry.Text ?? ""), StringComparer.Ordinal) : null;

    public Option this[string name] => _asked.GetValueOrDefault(name) ?? (_asked[name] = new Option(node?[name], this, name));

    /// <summary>An option's text if it is one of these; any other stays unasked.</summary>
    public string? Among(string name, params string[] values) => values.Contains(node?[name]?.Text) ? this[name].Text : null;

    public ComposeException Error(string reason) => Shape.Error(At, Path, reason);

    public bool IsExtension => ObjectShape.IsExtension(key);

    /// <summary>The options and extensions below this one that nobody asked for.</summary>
    public IEnumerable<Option> Unasked() => Keys
        .SelectMany(name => _asked.TryGetValue(name, out var child) ? child.Unasked() : [new Option(node![name], this, name)])
        .Concat(Items.SelectMany(item => item.Unasked()));
}
