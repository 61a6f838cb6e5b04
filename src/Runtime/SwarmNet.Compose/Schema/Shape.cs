using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Schema;

/// <summary>What may stand at one place of a Compose file, what its long form is, and how two of it merge.</summary>
internal abstract class Shape
{
    /// <summary>Whether an empty text, which an unset variable leaves, counts as no value.</summary>
    public bool IsEmptyNone { get; init; }

    /// <summary>Checks a value and gives its long form.</summary>
    /// <param name="node">Interpolated.</param>
    /// <param name="path">Keys from the top, with dots between them.</param>
    /// <param name="scope">Of the file that it stands in.</param>
    public Node Read(Node node, string path, Scope scope)
    {
        if (node.Tag == MergeTag.Reset || scope.IsUnresolved(node))
        {
            return node;
        }

        scope.Sources.Spend(path.Length, node.At);
        try
        {
            return Normalize(node, path, scope).InPlaceOf(node);
        }
        catch (FormatException error)
        {
            throw Error(node.At, path, error.Message);
        }
    }

    /// <summary>Two long forms as one (Compose Specification, "Merge and override").</summary>
    public Node Merge(Node? under, Node over) => over switch
    {
        _ when under?.Kind != over.Kind => over,
        { IsDefault: true } => under,
        { Tag: MergeTag.None, Kind: NodeKind.List or NodeKind.Map } => Combine(under, over),
        _ => over,
    };

    public static ComposeException Error(SourcePosition at, string path, string reason) => new(at, path.Length == 0 ? reason : $"{path}: {reason}");

    public static string Below(string path, string key) => path.Length == 0 ? key : $"{path}.{key}";

    public static FormatException Expected(string what, Node found, string? advice = null) => new($"expected {what}, found {found}{advice}");

    /// <exception cref="FormatException">The value itself is wrong; path and position are added to the message.</exception>
    protected abstract Node Normalize(Node node, string path, Scope scope);

    protected virtual Node Combine(Node under, Node over) => over;
}
