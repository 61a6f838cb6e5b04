using SwarmNet.Cli.CommandLine;
using SwarmNet.Protocol.Templates;

namespace SwarmNet.Cli.Templates;

/// <summary>One object of a list as a template sees it: fields in alphabetical order, as <c>{{json .}}</c> prints them.</summary>
internal sealed class TemplateRow : ITemplateObject
{
    private readonly Dictionary<string, object?> _fields = new(StringComparer.Ordinal);

    public TemplateRow(string goType) => GoType = goType;

    /// <summary>Shown when a field is asked for that there is not.</summary>
    public string GoType { get; }

    /// <summary>Values for <c>{{.Label "key"}}</c>; null when the kind has none.</summary>
    public IReadOnlyDictionary<string, string>? Labels { get; set; }

    /// <summary>Names that <c>{{json .}}</c> leaves out.</summary>
    public HashSet<string> NotInJson { get; } = [];

    /// <summary>Names in alphabetical order.</summary>
    public IEnumerable<string> Names => _fields.Keys.Order(StringComparer.Ordinal);

    public object? this[string name]
    {
        get => _fields[name];
        set => _fields[name] = value;
    }

    /// <summary>A copy whose texts cannot end a cell or a row of a table.</summary>
    public TemplateRow ForTable()
    {
        var row = new TemplateRow(GoType) { Labels = Labels?.ToDictionary(label => label.Key, label => PrintableWriter.Cell(label.Value)) };
        row.NotInJson.UnionWith(NotInJson);
        foreach (var (name, value) in _fields)
        {
            row[name] = value switch
            {
                string text => PrintableWriter.Cell(text),
                IReadOnlyList<string> list => list.Select(PrintableWriter.Cell).ToArray(),
                TemplateRow inner => inner.ForTable(),
                _ => value,
            };
        }

        return row;
    }

    /// <inheritdoc />
    public bool IsTrue => true;

    /// <inheritdoc />
    public string Print() => "{" + string.Join(' ', Names.Select(name => TemplateValue.Print(this[name]))) + "}";

    /// <inheritdoc />
    public object? Field(string name) =>
        _fields.TryGetValue(name, out var value) ? value : throw new TemplateException($"can't evaluate field {name} in type {GoType}");

    /// <inheritdoc />
    public bool TryCall(string method, object? argument, out object? result)
    {
        result = method == "Label" ? Labels?.GetValueOrDefault(TemplateValue.Print(argument), "") : null;
        return result is not null;
    }
}
