using SwarmNet.Bpf;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Policy;

/// <summary>A map that only this process writes, with a copy of its entries, so that only differences cost a system call.</summary>
internal sealed class MirroredMap<TKey, TValue>(BpfMap<TKey, TValue> map)
    where TKey : unmanaged, IEquatable<TKey>
    where TValue : unmanaged, IEquatable<TValue>
{
    private readonly Dictionary<TKey, TValue> _entries = new(map.ToList());

    public BpfObject Map => map;

    public IReadOnlyDictionary<TKey, TValue> Entries => _entries;

    /// <returns>The number of entries that changed.</returns>
    public int Set(TKey key, TValue value)
    {
        if (_entries.TryGetValue(key, out TValue before) && before.Equals(value))
        {
            return 0;
        }

        map[key] = value;
        _entries[key] = value;
        return 1;
    }

    /// <returns>The number of entries that changed.</returns>
    public int Set(IEnumerable<KeyValuePair<TKey, TValue>> entries) => entries.Sum(entry => Set(entry.Key, entry.Value));

    /// <returns>The number of entries that changed.</returns>
    public int Remove(Func<TKey, bool> which) => Remove([.. _entries.Keys.Where(which)]);

    /// <summary>Removes these keys, in their order.</summary>
    /// <returns>The number of entries that changed.</returns>
    public int Remove(List<TKey> keys)
    {
        foreach (TKey key in keys)
        {
            map.Remove(key);
            _entries.Remove(key);
        }

        return keys.Count;
    }

    /// <summary>Undoes what somebody else has changed.</summary>
    public List<Repair> Repair(string name, bool inspectOnly)
    {
        Dictionary<TKey, TValue> found = new(map.ToList());
        List<TKey> wrong = [.. _entries.Keys.Union(found.Keys).Where(key =>
            !found.TryGetValue(key, out TValue value) || !_entries.TryGetValue(key, out TValue wanted) || !value.Equals(wanted))];
        foreach (TKey key in inspectOnly ? [] : wrong)
        {
            if (_entries.TryGetValue(key, out TValue wanted))
            {
                map[key] = wanted;
            }
            else
            {
                map.Remove(key);
            }
        }

        return wrong.Count == 0 ? [] : [new Repair($"policy table of {name}", $"had {wrong.Count} wrong entries")];
    }
}
