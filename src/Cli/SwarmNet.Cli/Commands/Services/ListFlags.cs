using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>The flags for a list or map of a spec: <c>--NAME</c> of a new service, else <c>--NAME-add</c> and <c>--NAME-rm</c>.</summary>
internal sealed class ListFlags(FlagSet flags, bool isNew)
{
    public bool IsNew => isNew;

    public IReadOnlyList<string> Added(string name) => flags.List(isNew ? name : $"{name}-add");

    public IReadOnlyList<string> Removed(string name) => flags.List($"{name}-rm");

    public bool Changed(params string[] names) => isNew || names.Any(name => Added(name).Count + Removed(name).Count > 0);

    /// <summary>
    /// Null when nothing is left. A new service gets the items as they were given. Otherwise <paramref name="merge"/> makes the list of
    /// the current items, the added ones, and the values of the flag that removes.
    /// </summary>
    public IList<T>? Edit<T>(
        string name, IList<T>? current, Func<IReadOnlyList<string>, IEnumerable<T>> parse,
        Func<IList<T>, IEnumerable<T>, IReadOnlyList<string>, IEnumerable<T>> merge) =>
        !Changed(name) ? current : (isNew ? parse(Added(name)) : merge(current ?? [], parse(Added(name)), Removed(name))).ToListOrNull();

    /// <summary>A sorted set. <paramref name="isMeant"/> compares a value of the flag that removes with an item.</summary>
    public IList<string>? Texts(string name, IList<string>? current, Func<string, string, bool>? isMeant = null) =>
        Edit(name, current, texts => texts, (items, added, removed) => items.Union(added)
            .Where(item => !removed.Any(meant => isMeant?.Invoke(meant, item) ?? meant == item)).Order(StringComparer.Ordinal));

    public IDictionary<string, string>? Map(string name, IDictionary<string, string>? map) => !Changed(name) ? map
        : (map?.AsEnumerable() ?? []).Concat(KeyValue.ToDictionary(Added(name))).LastBy(pair => pair.Key)
            .Where(pair => !Removed(name).Any(meant => Removal.IsPair(meant, pair.Key, pair.Value))).ToDictionary();
}
