using System.Text;

namespace SwarmNet.Raft;

/// <summary>A value's JSON, which never changes, and the index of the command that wrote it.</summary>
internal readonly record struct StoredValue(byte[] Json, ulong Version);

/// <summary>The state of a <see cref="RaftDictionary{TValue}"/>. It runs no code of the user, so no value can stop a member.</summary>
/// <param name="maxBytes">Part of the format, because all members must refuse the same commands.</param>
internal sealed class DictionaryMachine(long maxBytes = RaftDictionary.MaxTotalBytes) : IStateMachine<ulong>
{
    /// <summary>The result of a command whose condition does not hold, or that removes a key which is absent.</summary>
    public const ulong Unchanged = 0;

    /// <summary>The result of a command that would exceed the size limit. Any other result is the command's index.</summary>
    public const ulong Full = ulong.MaxValue;

    private const int EntryOverheadBytes = 100;

    private readonly Lock _gate = new();
    private readonly List<DictionaryWatch> _watches = [];
    private Dictionary<string, StoredValue> _entries = new(StringComparer.Ordinal);
    private long _bytes;

    public StoredValue? Find(string key)
    {
        lock (_gate)
        {
            return _entries.TryGetValue(key, out StoredValue stored) ? stored : null;
        }
    }

    /// <summary>The entries of one moment, in no order.</summary>
    public List<KeyValuePair<string, StoredValue>> List(string prefix)
    {
        lock (_gate)
        {
            return [.. _entries.Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal))];
        }
    }

    /// <exception cref="InvalidOperationException">There are too many watches.</exception>
    public void Add(DictionaryWatch watch)
    {
        lock (_gate)
        {
            if (_watches.Count == RaftDictionary.MaxWatches)
            {
                throw new InvalidOperationException($"This member has {_watches.Count} watches; cancel or dispose some, or share one.");
            }

            _watches.Add(watch);
        }
    }

    public void Remove(DictionaryWatch watch)
    {
        lock (_gate)
        {
            _watches.Remove(watch);
        }
    }

    /// <summary>Ends when <see cref="Take"/> has something for the watch.</summary>
    public Task WaitAsync(DictionaryWatch watch)
    {
        lock (_gate)
        {
            return watch.WaitAsync();
        }
    }

    /// <summary>The list that a watch needs, or else its oldest change, if it has one. No change falls between the two.</summary>
    public (bool IsList, List<KeyValuePair<string, StoredValue>> Entries) Take(DictionaryWatch watch)
    {
        lock (_gate)
        {
            if (!watch.NeedsList)
            {
                return (false, watch.TryTake(out KeyValuePair<string, StoredValue> change) ? [change] : []);
            }

            watch.Listed();
            return (true, List(watch.Prefix));
        }
    }

    public ulong Apply(ulong index, ReadOnlySpan<byte> command)
    {
        DictionaryCommand change = new(command);
        Span<char> key = stackalloc char[change.Key.Length];
        key = key[..Encoding.UTF8.GetChars(change.Key, key)];
        lock (_gate)
        {
            var entries = _entries.GetAlternateLookup<ReadOnlySpan<char>>();
            bool exists = entries.TryGetValue(key, out StoredValue before);
            bool isExpected = change.ExpectedVersion == DictionaryCommand.AnyVersion || change.ExpectedVersion == before.Version;
            if (!isExpected || (!exists && change.Value.IsEmpty))
            {
                return Unchanged;
            }

            long bytes = _bytes + SizeOf(change.Key.Length, change.Value) - SizeOf(change.Key.Length, before.Json);
            if (bytes > maxBytes)
            {
                return Full;
            }

            _bytes = bytes;
            StoredValue after = new(change.Value.ToArray(), index);
            if (change.Value.IsEmpty)
            {
                entries.Remove(key);
            }
            else
            {
                entries[key] = after;
            }

            TellWatches(key, after, EntryOverheadBytes + change.Key.Length + change.Value.Length);
            return index;
        }
    }

    public Action<Stream> CaptureSnapshot()
    {
        // Only this thread changes them.
        KeyValuePair<string, StoredValue>[] entries = [.. _entries];
        return snapshot =>
        {
            using BinaryWriter writer = new(snapshot, Encoding.UTF8, leaveOpen: true);
            writer.Write(DictionaryCommand.Signature);
            writer.Write(entries.Length);
            foreach ((string key, StoredValue stored) in entries)
            {
                writer.Write(key);
                writer.Write(stored.Version);
                writer.Write(stored.Json.Length);
                writer.Write(stored.Json);
            }
        };
    }

    public void RestoreSnapshot(ulong index, Stream snapshot)
    {
        using BinaryReader reader = new(snapshot, Encoding.UTF8, leaveOpen: true);
        DictionaryCommand.CheckSignature(reader.ReadBytes(DictionaryCommand.Signature.Length));
        Dictionary<string, StoredValue> entries = new(StringComparer.Ordinal);
        long bytes = 0;
        for (int count = reader.ReadInt32(); count > 0; count--)
        {
            (string key, ulong version, byte[] json) = (reader.ReadString(), reader.ReadUInt64(), new byte[reader.ReadInt32()]);
            reader.ReadExactly(json);
            entries.Add(key, new StoredValue(json, version));
            bytes += SizeOf(Encoding.UTF8.GetByteCount(key), json);
        }

        lock (_gate)
        {
            (_entries, _bytes) = (entries, bytes);
            _watches.ForEach(static watch => watch.Reset());
        }
    }

    private void TellWatches(ReadOnlySpan<char> key, StoredValue value, long bytes)
    {
        string? text = null;
        foreach (DictionaryWatch watch in _watches)
        {
            if (!watch.NeedsList && key.StartsWith(watch.Prefix, StringComparison.Ordinal))
            {
                watch.Add(text ??= key.ToString(), value, bytes);
            }
        }
    }

    private static long SizeOf(int keyBytes, ReadOnlySpan<byte> json) => json.IsEmpty ? 0 : EntryOverheadBytes + keyBytes + json.Length;
}
