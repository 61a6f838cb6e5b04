namespace SwarmNet.Engine.Names;

/// <summary>
/// The entries (<see cref="NameEntry"/>) of one network, by each of their names and addresses. It keeps no keys, only their hashes, with open addressing: 12 bytes for
/// a slot, where a dictionary of names takes about 100. An entry that is added twice is there twice. Not thread-safe.
/// </summary>
internal sealed class NameTable
{
    private uint[] _hashes = new uint[8];

    /// <summary>Nothing, an entry, or a list of several.</summary>
    private object?[] _slots = new object?[8];
    private int _used;

    public bool IsEmpty => _used == 0;

    /// <summary>Slots looked at so far: the measure of its work.</summary>
    public long Probes { get; private set; }

    public IEnumerable<byte[]> Entries => _slots.OfType<object>().SelectMany(slot => slot as List<byte[]> ?? [(byte[])slot]).Distinct();

    public void Add(byte[] entry)
    {
        foreach (var key in new NameEntry(entry, NameEntry.Name | NameEntry.Address))
        {
            var hash = HashOf(key);
            var index = IndexOf(hash);
            switch (_slots[index])
            {
                case null:
                    (_hashes[index], _slots[index]) = (hash, entry);
                    if (++_used > _slots.Length * 0.8)
                    {
                        Grow();
                    }

                    break;
                case byte[] other when other != entry:
                    _slots[index] = new List<byte[]>(2) { other, entry };
                    break;
                case List<byte[]> others when others[^1] != entry:
                    others.Add(entry);
                    break;
            }
        }
    }

    /// <summary>Removes one entry with these contents, if there is one.</summary>
    public void Remove(ReadOnlyMemory<byte> contents)
    {
        List<byte[]> found = [];
        Find(NameEntry.Name, NameEntry.First(contents.Span, NameEntry.Name), found);
        var entry = found.Find(one => contents.Span.SequenceEqual(one));
        foreach (var key in new NameEntry(entry, NameEntry.Name | NameEntry.Address))
        {
            var index = IndexOf(HashOf(key));
            if (_slots[index] == entry)
            {
                Vacate(index);
            }
            else if (_slots[index] is List<byte[]> several && several.Remove(entry!) && several is [var last])
            {
                _slots[index] = last;
            }
        }
    }

    /// <summary>Appends those that have a name or an address.</summary>
    public void Find(byte kind, ReadOnlySpan<byte> key, List<byte[]> found)
    {
        var slot = _slots[IndexOf(HashOf(key))];
        var several = slot as List<byte[]>;
        for (var i = 0; i < (several?.Count ?? 1); i++)
        {
            if ((several?[i] ?? slot) is byte[] entry && NameEntry.Has(entry, kind, key))
            {
                found.Add(entry);
            }
        }
    }

    /// <summary>Seeded anew in each process, since other nodes choose the names.</summary>
    private static uint HashOf(ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.AddBytes(key);
        return (uint)hash.ToHashCode();
    }

    /// <summary>Where it is, or would be.</summary>
    private int IndexOf(uint hash)
    {
        for (var index = (int)(hash % (uint)_slots.Length); ; index = After(index))
        {
            Probes++;
            if (_slots[index] is null || _hashes[index] == hash)
            {
                return index;
            }
        }
    }

    private int After(int index) => index + 1 == _slots.Length ? 0 : index + 1;

    /// <summary>Those behind it may have come past it: they find their places anew.</summary>
    private void Vacate(int index)
    {
        _used--;
        for (_slots[index] = null; _slots[index = After(index)] is { } slot;)
        {
            _slots[index] = null;
            Place(_hashes[index], slot);
        }
    }

    private void Grow()
    {
        var (hashes, slots) = (_hashes, _slots);
        (_hashes, _slots) = (new uint[slots.Length * 3 / 2], new object?[slots.Length * 3 / 2]);
        for (var i = 0; i < slots.Length; i++)
        {
            if (slots[i] is { } slot)
            {
                Place(hashes[i], slot);
            }
        }
    }

    private void Place(uint hash, object slot)
    {
        var index = IndexOf(hash);
        (_hashes[index], _slots[index]) = (hash, slot);
    }
}
