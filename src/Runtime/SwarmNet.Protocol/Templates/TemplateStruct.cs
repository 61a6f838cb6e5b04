namespace SwarmNet.Protocol.Templates;

/// <summary>A Go struct: named fields in their order, and no others.</summary>
/// <param name="type">Go's name of the type, for messages.</param>
internal sealed class TemplateStruct(string type) : ITemplateObject
{
    private readonly List<(string Name, object Value)> _fields = [];

    public bool IsTrue => true;

    public object this[string name]
    {
        set => _fields.Add((name, value));
    }

    public string Print() => "{" + string.Join(' ', _fields.Select(field => TemplateValue.Print(field.Value))) + "}";

    public object? Field(string name) => _fields.Find(field => field.Name == name) is { Name: not null } found
        ? found.Value : throw new TemplateException($"can't evaluate field {name} in type {type}");
}

/// <summary>A Go map of strings: a key that is not there is refused as a field and empty for <c>index</c>, as SwarmKit sets it.</summary>
internal sealed class TemplateMap(IDictionary<string, string> map) : ITemplateObject
{
    private readonly Lazy<List<(object? Key, object? Value)>> _items = new(() =>
        [.. map.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => ((object?)entry.Key, (object?)entry.Value))]);

    public bool IsTrue => map.Count > 0;

    public long? Length => map.Count;

    public IEnumerable<(object? Key, object? Value)> Items => _items.Value;

    public string Print() => $"map[{string.Join(' ', Items.Select(entry => $"{entry.Key}:{entry.Value}"))}]";

    public object? Field(string name) => map.TryGetValue(name, out var value) ? value : throw new TemplateException($"map has no entry for key {TemplateText.Quote(name)}");

    public object? Index(object? key) => key is not string name ? throw new TemplateException("error calling index: value has type int; should be string")
        : map.TryGetValue(name, out var value) ? value : "";
}
