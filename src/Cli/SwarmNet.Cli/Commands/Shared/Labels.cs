using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Labels of an object for lists.</summary>
internal static class Labels
{
    /// <summary><c>a=b,c=</c>, sorted by key.</summary>
    public static string Join(IDictionary<string, string>? labels) =>
        string.Join(',', Sorted(labels).Select(pair => $"{pair.Key}={pair.Value}"));

    public static SortedDictionary<string, string> Sorted(IDictionary<string, string>? labels) =>
        new(labels.Entries.ToDictionary(), StringComparer.Ordinal);
}
