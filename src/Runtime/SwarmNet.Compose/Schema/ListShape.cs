using System.Globalization;
using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Schema;

/// <summary>A list. A later file appends to it; an item that has the identity of an earlier one takes its place.</summary>
internal sealed class ListShape(Shape item) : Shape
{
    public Shape Item => item;

    /// <summary>The items of what is no list; null refuses it.</summary>
    public Func<Node, IEnumerable<Node>?>? ShortForm { get; init; }

    /// <summary>For an item that stands for several: a range of ports.</summary>
    public Func<Node, IEnumerable<Node>>? Spread { get; init; }

    /// <summary>Of a long form. By default all of it.</summary>
    public Func<Node, string?>? Identity { get; init; }

    /// <summary>Whether the identity is a path in the container. Compose keeps the last item for a path, also within one file.</summary>
    public bool IsByPath { get; init; }

    /// <summary>Why an item's text is dropped, as Docker drops it; null keeps it. An empty one is dropped without a warning.</summary>
    public Func<string, string?>? Dropped { get; init; }

    /// <summary>A command: a later file replaces it.</summary>
    public bool IsReplaced { get; init; }

    protected override Node Normalize(Node node, string path, Scope scope)
    {
        var items = node.Kind == NodeKind.List ? node.Items : ShortForm?.Invoke(node) ?? throw Expected("a list", node, ": each item starts with \"- \"");
        var spread = Spread is null ? null : new ValueShape((one, _) => Node.List(one.At, Spread(one).Select(scope.Sources.Spend)));
        var list = Node.List(node.At, items.SelectMany((one, i) =>
        {
            var below = Below(path, i.ToString(CultureInfo.InvariantCulture));
            if (one.Text is { } text && !scope.IsUnresolved(one) && Dropped?.Invoke(text) is { } reason)
            {
                if (text.Length > 0)
                {
                    scope.Sources.Warn(one.At, $"{below} is ignored: {one} {reason}");
                }

                return [];
            }

            return (spread?.Read(one, below, scope) is { Kind: NodeKind.List } several ? several.Items : [one]).Select(each => item.Read(each, below, scope));
        }));
        return IsByPath && scope.Sources.Options.HasComposeMeaning ? Node.List(node.At, LastOfEach(list.Items.Select(WithPath))) : list;
    }

    protected override Node Combine(Node under, Node over) =>
        IsReplaced ? over : Node.List(over.At, LastOfEach(under.Items.Concat(over.Items))).InPlaceOf(over);

    private Node WithPath(Node one) => Identity!(one) is { } path ? one with { MergeKey = UnixPath.Clean(path) } : one;

    private IEnumerable<Node> LastOfEach(IEnumerable<Node> items) => items
        .GroupBy(one => one.Text ?? one.MergeKey ?? Identity?.Invoke(one) ?? one.ToJson()?.ToJsonString()).Select(same => same.Last());
}
