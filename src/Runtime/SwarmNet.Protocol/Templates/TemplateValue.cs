using System.Globalization;
using System.Text;

namespace SwarmNet.Protocol.Templates;

/// <summary>What templates do with values: truth, printing, lookup, order.</summary>
public static class TemplateValue
{
    /// <summary>Whether <c>if</c> takes the first branch.</summary>
    public static bool IsTrue(object? value) => value switch
    {
        null => false,
        bool flag => flag,
        string text => text.Length > 0,
        long number => number != 0,
        double number => number != 0,
        IReadOnlyList<string> list => list.Count > 0,
        ITemplateObject item => item.IsTrue,
        _ => true,
    };

    /// <summary>As Go's %v.</summary>
    public static string Print(object? value) => value switch
    {
        null => "<no value>",
        string text => text,
        bool flag => flag ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        double number => TemplateText.Float(number),
        IReadOnlyList<string> list => $"[{string.Join(' ', list)}]",
        ITemplateObject item => item.Print(),
        _ => value.ToString() ?? "",
    };

    /// <summary>What <c>range</c> goes over.</summary>
    public static IEnumerable<(object? Key, object? Value)> Items(object? value) => value switch
    {
        null => [],
        IReadOnlyList<string> list => list.Select((item, index) => ((object?)(long)index, (object?)item)),
        ITemplateObject { Items: { } items } => items,
        _ => throw new TemplateException($"range can't iterate over {Print(value)}"),
    };

    internal static long Length(object? value) => value switch
    {
        string text => Encoding.UTF8.GetByteCount(text),
        IReadOnlyList<string> list => list.Count,
        ITemplateObject { Length: { } length } => length,
        _ => throw new TemplateException("error calling len: len of type " + TypeName(value)),
    };

    internal static object? Index(object? of, object? key) => (of, key) switch
    {
        (ITemplateObject item, _) => item.Index(key),
        (IReadOnlyList<string> list, long at) => at >= 0 && at < list.Count ? list[(int)at] : throw OutOfRange(at),
        (string text, long at) => at >= 0 && at < text.Length ? (long)text[(int)at] : throw OutOfRange(at),
        _ => throw new TemplateException($"error calling index: can't index item of type {TypeName(of)}"),
    };

    /// <summary>The refusal of an index that a list has not.</summary>
    public static TemplateException OutOfRange(long at) => new($"error calling index: index out of range: {at}");

    internal static int? Compare(object? a, object? b) => (a, b) switch
    {
        (long left, long right) => left.CompareTo(right),
        (double left, double right) => left.CompareTo(right),
        (long left, double right) => ((double)left).CompareTo(right),
        (double left, long right) => left.CompareTo((double)right),
        (string left, string right) => string.CompareOrdinal(left, right),
        _ => null,
    };

    internal static bool AreEqual(object? a, object? b) => (IsNil(a), IsNil(b), a, b) switch
    {
        (true, true, _, _) => true,
        (true, _, _, "" or false or 0L) or (_, true, "" or false or 0L, _) => true,
        (_, _, bool left, bool right) => left == right,
        _ => Compare(a, b) is { } order ? order == 0 : throw new TemplateException("error calling eq: incompatible types for comparison"),
    };

    internal static string TypeName(object? value) => value switch
    {
        string => "string",
        bool => "bool",
        long => "int",
        double => "float64",
        null or ITemplateObject { IsNil: true } => "nil",
        _ => "[]interface {}",
    };

    private static bool IsNil(object? value) => value is null or ITemplateObject { IsNil: true };
}
