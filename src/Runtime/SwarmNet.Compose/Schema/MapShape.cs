using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Schema;

/// <summary>A mapping whose keys the user chooses.</summary>
internal sealed class MapShape(Shape value) : Shape
{
    public Shape Value => value;

    /// <summary>It may be a list of <c>KEY</c> and <c>KEY=VALUE</c> too.</summary>
    public bool OrList { get; init; }

    /// <summary>Its keys name services, networks and the like.</summary>
    public bool OfNames { get; init; }

    public static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-';

    protected override Node Normalize(Node node, string path, Scope scope)
    {
        if (OrList && node.Kind == NodeKind.List)
        {
            // Keys are not interpolated, so a list with a variable in one cannot become a mapping before that.
            if (node.Items.Any(item => scope.IsUnresolved(item) && item.Text!.Split('=')[0].Contains('$', StringComparison.Ordinal)))
            {
                return node;
            }

            node = Node.Map(node.At, node.Items.Where(item => item.Text is not ("" or "=")).Select(item => item.Text?.Split('=', 2) switch
            {
                [var key] => (key, (Node?)Node.Null(item.At)),
                [var key, var text] => (key, Node.Scalar(item.At, text)),
                _ => throw Error(item.At, path, $"expected {(OfNames ? "a name" : "KEY=VALUE")}, found {item}: for \"KEY: VALUE\" leave out the dashes, else use quotes"),
            }));
        }

        // The text may be a variable with its password.
        if (OrList && !OfNames && node.Kind == NodeKind.Scalar)
        {
            throw new FormatException("expected a mapping or a list, found a text: put a dash and a space before it");
        }

        return node.Kind != NodeKind.Map ? throw Expected(OrList ? "a mapping or a list" : "a mapping", node) : node.Select((key, entry) =>
            key.Length is 0 or > YamlReader.MaxKeyLength ? throw Error(entry.KeyAt, path, $"expected a key of 1 to {YamlReader.MaxKeyLength} characters")
            : OfNames && !key.All(IsNameCharacter) ? throw Error(entry.KeyAt, path, $"expected a name of letters, digits, '.', '_' and '-', found \"{key}\"")
            : value.Read(entry, Below(path, key), scope));
    }

    protected override Node Combine(Node under, Node over) => under.With(over.Select((key, entry) => value.Merge(under[key], entry)).Pairs());
}
