using System.Collections.Immutable;

namespace SwarmNet.Manager.Store;

/// <summary>Values in the ordinal order of their keys. Immutable. Unlike a sorted dictionary, it finds the keys with a prefix.</summary>
internal readonly struct SortedIndex<T>
    where T : class
{
    private static readonly ByKey s_byKey = new();

    private readonly ImmutableList<Entry> _entries;

    private SortedIndex(ImmutableList<Entry> entries) => _entries = entries;

    public static SortedIndex<T> Empty => new([]);

    public int Count => _entries.Count;

    public IEnumerable<T> Values => _entries.Select(entry => entry.Value);

    public T? Get(string key) => Find(key) is >= 0 and var at ? _entries[at].Value : null;

    public IEnumerable<T> WithPrefix(string prefix)
    {
        var at = Find(prefix);
        for (at = at < 0 ? ~at : at; at < Count && _entries[at].Key.StartsWith(prefix, StringComparison.Ordinal); at++)
        {
            yield return _entries[at].Value;
        }
    }

    public SortedIndex<T> Set(string key, T value, out T? before)
    {
        var at = Find(key);
        before = at < 0 ? null : _entries[at].Value;
        return new(at < 0 ? _entries.Insert(~at, new(key, value)) : _entries.SetItem(at, new(key, value)));
    }

    public SortedIndex<T> Remove(string key) => Find(key) is >= 0 and var at ? new(_entries.RemoveAt(at)) : this;

    private int Find(string key) => _entries.BinarySearch(new(key, null!), s_byKey);

    private readonly record struct Entry(string Key, T Value)
    {
        /// <summary>The key's first four characters. They decide nearly every comparison without a read of the key from memory.</summary>
        public ulong Head { get; } = (At(Key, 0) << 48) | (At(Key, 1) << 32) | (At(Key, 2) << 16) | At(Key, 3);

        private static ulong At(string key, int index) => index < key.Length ? key[index] : 0UL;
    }

    private sealed class ByKey : IComparer<Entry>
    {
        public int Compare(Entry x, Entry y) => x.Head != y.Head ? (x.Head < y.Head ? -1 : 1) : string.CompareOrdinal(x.Key, y.Key);
    }
}
