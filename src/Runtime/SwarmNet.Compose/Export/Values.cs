using System.Globalization;
using SwarmNet.Compose.Notation;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Export;

/// <summary>Values of specifications as those of a Compose file; null for what need not be written.</summary>
internal static class Values
{
    public static Node Empty { get; } = Node.Map(default);

    public static Node? Map(params IEnumerable<(string, Node?)> entries) => Node.Map(default, entries) is { Entries.Count: > 0 } map ? map : null;

    public static Node? List<T>(IEnumerable<T>? items, Func<T, Node?> write) => Node.List(default, (items ?? []).Select(write).OfType<Node>()) is { Items.Count: > 0 } list ? list : null;

    public static Node? Text(string? text, string? unless = null) => text == unless ? null : Empty.Part(text);

    public static Node? Texts(IEnumerable<string>? texts) => List(texts, text => Node.Scalar(default, text));

    public static Node? Pairs(IEnumerable<KeyValuePair<string, string>>? pairs, params string[] except) =>
        Map((pairs ?? []).Where(pair => !except.Contains(pair.Key)).Select(pair => (pair.Key, (Node?)Node.Scalar(default, pair.Value))));

    public static Node? Switch(bool? value) => value is null ? null : Node.Scalar(default, value.Value ? "true" : "false", isPlain: true);

    public static Node? IfTrue(bool? value) => value == true ? Switch(true) : null;

    public static Node? Number(IFormattable? number) => number is null ? null : Node.Scalar(default, number.ToString(null, CultureInfo.InvariantCulture), isPlain: true);

    public static Node? Permissions(uint? mode) => mode is { } bits ? Node.Scalar(default, "0" + Convert.ToString(bits, 8), isPlain: true) : null;

    public static Node? Duration(TimeSpan? time) => time is { } span ? Text(GoDuration.Format(span.Ticks * TimeSpan.NanosecondsPerTick)) : null;

    public static Node? Cpus(long? nano) => Text((nano / 1e9m)?.ToString(CultureInfo.InvariantCulture));

    public static Node? Size(long? bytes) => Text(bytes > 0 && bytes % (1 << 20) == 0 ? $"{bytes >> 20}m" : bytes?.ToString(CultureInfo.InvariantCulture));
}
