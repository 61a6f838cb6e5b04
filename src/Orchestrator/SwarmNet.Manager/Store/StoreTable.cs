using System.Collections.Immutable;
using Google.Protobuf;

namespace SwarmNet.Manager.Store;

/// <summary>All objects of one kind at one moment, in the order of their ids. Immutable; the objects must not be mutated.</summary>
public sealed class StoreTable<T>
    where T : class, IMessage<T>
{
    internal static readonly StoreTable<T> Empty = new(
        SortedIndex<T>.Empty, ImmutableDictionary.Create<string, string>(StringComparer.Ordinal), SortedIndex<string>.Empty);

    private readonly SortedIndex<T> _byId;
    private readonly ImmutableDictionary<string, string> _idByName;

    // Keys are the name in upper case, as OrdinalIgnoreCase compares it, followed by the id.
    private readonly SortedIndex<string> _idsInNameOrder;

    private StoreTable(SortedIndex<T> byId, ImmutableDictionary<string, string> idByName, SortedIndex<string> idsInNameOrder) =>
        (_byId, _idByName, _idsInNameOrder) = (byId, idByName, idsInNameOrder);

    /// <summary>How many there are.</summary>
    public int Count => _byId.Count;

    /// <summary>All of them, ordered by id.</summary>
    public IEnumerable<T> All => _byId.Values;

    /// <summary>The object with that id, or null.</summary>
    public T? Get(string id) => _byId.Get(id);

    /// <summary>
    /// The object with that name, whatever its case, or null. Nodes and tasks have no unique name: always null for them.
    /// </summary>
    public T? FindByName(string name) => _idByName.TryGetValue(Fold(name), out var id) ? Get(id) : null;

    /// <summary>The objects whose ids begin with the prefix, ordered by id.</summary>
    public IEnumerable<T> WithIdPrefix(string prefix) => _byId.WithPrefix(prefix);

    /// <summary>
    /// The objects whose names begin with the prefix, whatever their case. A node's name is its host name, and a task's is that in its
    /// annotations, which few have.
    /// </summary>
    public IEnumerable<T> WithNamePrefix(string prefix) =>
        prefix.Length == 0 ? All : _idsInNameOrder.WithPrefix(prefix.ToUpperInvariant()).Select(id => Get(id)!)
            .Where(value => StoreObject.Name(value).StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    internal StoreTable<T> Set(T value)
    {
        var id = StoreObject.Id(value);
        var byId = _byId.Set(id, value, out var before);
        if (before is not null && StoreObject.Name(before) == StoreObject.Name(value)
            && StoreObject.UniqueName(before) == StoreObject.UniqueName(value))
        {
            return new(byId, _idByName, _idsInNameOrder);
        }

        var (unique, ordered) = before is null ? (_idByName, _idsInNameOrder) : NamesWithout(before);
        return new(
            byId,
            StoreObject.UniqueName(value) is { } name ? unique.SetItem(Fold(name), id) : unique,
            NameKey(value) is { } key ? ordered.Set(key, id, out _) : ordered);
    }

    internal StoreTable<T> Remove(string id)
    {
        if (Get(id) is not { } before)
        {
            return this;
        }

        var (unique, ordered) = NamesWithout(before);
        return new(_byId.Remove(id), unique, ordered);
    }

    private static string Fold(string name) => name.ToLowerInvariant();

    private static string? NameKey(T value) =>
        StoreObject.Name(value) is { Length: > 0 } name ? $"{name.ToUpperInvariant()}\0{StoreObject.Id(value)}" : null;

    private (ImmutableDictionary<string, string>, SortedIndex<string>) NamesWithout(T value) => (
        StoreObject.UniqueName(value) is { } name ? _idByName.Remove(Fold(name)) : _idByName,
        NameKey(value) is { } key ? _idsInNameOrder.Remove(key) : _idsInNameOrder);
}
