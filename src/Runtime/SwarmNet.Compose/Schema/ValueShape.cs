using System.Globalization;
using SwarmNet.Compose.Loading;
using SwarmNet.Compose.Notation;
using SwarmNet.Compose.Yaml;
using SwarmNet.Grammar;

namespace SwarmNet.Compose.Schema;

/// <summary>A value that a later file replaces as a whole, and the kinds of scalars.</summary>
internal sealed class ValueShape(Func<Node, Scope, Node> normalize) : Shape
{
    private static readonly CultureInfo s_invariant = CultureInfo.InvariantCulture;

    public static readonly Shape Anything = new ValueShape((node, _) => node);
    public static readonly Shape Text = new ValueShape((node, _) => Node.Scalar(node.At, TextOf(node)));
    public static readonly Shape TextOrNothing = new ValueShape((node, _) => node.Kind == NodeKind.Null ? node : Node.Scalar(node.At, TextOf(node)));
    public static readonly Shape FilePath = new ValueShape((node, scope) => Node.Scalar(node.At, scope.Resolve(TextOf(node), node.At)));
    public static readonly Shape Variable = new ValueShape((node, scope) => Node.Scalar(node.At, TextOf(node)) with { Resolved = scope.Variables(node.Text!) });
    public static readonly Shape Integer = Whole("a whole number", long.MinValue, long.MaxValue);
    public static readonly Shape Count = Whole("a whole number, 0 or more", 0, long.MaxValue);
    public static readonly Shape Size =
        Optional(Parsed("a size like 512m or 2g", isPlain: false, text => Quantity.Bytes(text).ToString(s_invariant)));

    public static readonly Shape Switch = Parsed("true or false", isPlain: true, YamlSwitch.Of);

    public static readonly Shape Duration = Parsed("a duration with its unit, like 30s or 1m30s", isPlain: false, text =>
        GoDuration.Parse(text) is >= 0 and var nanoseconds ? GoDuration.Format(nanoseconds) : null);

    public static readonly Shape Cpus = Optional(Parsed("a number of processors like 0.5", isPlain: false, text =>
        Quantity.NanoCpus(text) is >= 0 and var nano ? (nano / 1e9m).ToString(s_invariant) : null));

    public static readonly Shape Ratio = Parsed("a number from 0 to 1", isPlain: true, text =>
        float.Parse(text, NumberStyles.Float, s_invariant) is >= 0 and <= 1 and var ratio ? Math.Abs(ratio).ToString(s_invariant) : null);

    /// <summary>Octal in quotes and after a 0. Otherwise decimal, which is how Docker's own <c>stack config</c> writes modes.</summary>
    public static readonly Shape Permissions = new ValueShape((node, scope) =>
    {
        var text = TextOf(node);
        var mode = ParseWhole(node.IsPlain || text.StartsWith('0') ? text : "0" + text) is >= 0 and <= 0xfff and var bits ? bits : throw Expected("a file mode like 0440", node);
        var octal = "0" + Convert.ToString(mode, 8);
        if (node.IsPlain && text is "400" or "440" or "444" or "500" or "1777" or [>= '5' and <= '7', not '1' and <= '7', <= '7'])
        {
            scope.Sources.Warn(node.At, $"the mode {text} is decimal and means {octal}: write 0{text} if octal is meant");
        }

        return Node.Scalar(node.At, octal, isPlain: true);
    });

    public static Shape Whole(string expected, long min, long max) =>
        Parsed(expected, isPlain: true, text => ParseWhole(text) is { } number && number >= min && number <= max ? number.ToString(s_invariant) : null);

    public static Shape OneOf(params string[] words) => new ValueShape((node, _) => Node.Scalar(
        node.At,
        Array.Find(words, word => word == node.Text) ?? Array.Find(words, word => word.Equals(node.Text, StringComparison.OrdinalIgnoreCase))
        ?? throw Expected(words.Length == 1
            ? words[0] : $"{string.Join(", ", words[..^1])} or {words[^1]}", node, Spelling.Suggest(node.Text ?? "", words))))
    {
        IsEmptyNone = true,
    };

    /// <summary>One of these words. Docker takes any other for the first, and so does this, with a warning.</summary>
    public static Shape OneOfOrFirst(string what, params string[] words) => new ValueShape((node, scope) =>
    {
        var word = Array.Find(words, word => word.Equals(TextOf(node), StringComparison.OrdinalIgnoreCase));
        if (word is null)
        {
            scope.Sources.Warn(node.At, $"the {what} {node} is unknown and counts as {words[0]}: write {string.Join(" or ", words)}");
        }

        return Node.Scalar(node.At, word ?? words[0]);
    })
    {
        IsEmptyNone = true,
    };

    /// <summary>A scalar in the one spelling that <paramref name="canonical"/> gives; that is null, or throws, for a wrong one.</summary>
    public static Shape Parsed(string expected, bool isPlain, Func<string, string?> canonical) => new ValueShape((node, _) =>
    {
        try
        {
            return Node.Scalar(node.At, canonical(TextOf(node)) ?? throw new FormatException(), isPlain);
        }
        catch (FormatException)
        {
            throw Expected(expected, node);
        }
    });

    /// <summary>A scalar for which Compose takes more spellings than <c>docker stack</c>.</summary>
    public static Shape Respelt(Shape shape, Func<string, string> respell) => new ValueShape((node, scope) =>
    {
        var spelt = scope.Sources.Options.HasComposeMeaning && node.Text is { } text ? Node.Scalar(node.At, respell(text)) : node;
        return ((ValueShape)shape).Apply(spelt, scope);
    })
    {
        IsEmptyNone = shape.IsEmptyNone,
    };

    public static string TextOf(Node node) =>
        node.Text ?? throw Expected("a text", node, node.Kind == NodeKind.Map ? ": a text that has \": \" in it needs quotes" : null);

    /// <summary>An integer of YAML 1.1 or 1.2: <c>-1</c>, <c>1_000</c>, <c>0440</c>, <c>0o440</c>, <c>0x1f</c>.</summary>
    public static long? ParseWhole(string text) => text.Replace("_", "", StringComparison.Ordinal) switch
    {
        ['0', 'x', .. var hex] => long.TryParse(hex, NumberStyles.AllowHexSpecifier, s_invariant, out var number) ? number : null,
        ['0', 'o', .. var octal] => ParseOctal(octal),
        ['0', _, ..] octal => ParseOctal(octal),
        var digits => long.TryParse(digits, NumberStyles.AllowLeadingSign, s_invariant, out var number) ? number : null,
    };

    protected override Node Normalize(Node node, string path, Scope scope) => normalize(node, scope);

    private static ValueShape Optional(Shape shape) => new(((ValueShape)shape).Apply) { IsEmptyNone = true };

    private Node Apply(Node node, Scope scope) => normalize(node, scope);

    private static long? ParseOctal(string digits) =>
        digits.Length is > 0 and <= 21 && !digits.AsSpan().ContainsAnyExceptInRange('0', '7') ? Convert.ToInt64(digits, 8) : null;
}
