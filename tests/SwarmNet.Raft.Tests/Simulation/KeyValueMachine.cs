namespace SwarmNet.Raft.Tests;

/// <summary>Registers by key, in the state machine of <see cref="RaftDictionary{TValue}"/>; 0 until written.</summary>
internal sealed class KeyValueMachine
{
    private DictionaryMachine _values = new();

    public KeyValueMachine() => Watch = new WatchChecker(_values);

    public WatchChecker Watch { get; private set; }

    public ulong Applied { get; set; }

    /// <summary>The chain of the last entry applied.</summary>
    public ulong Chain { get; set; }

    public int this[int key] => _values.Find($"{key}") is { } stored ? BitConverter.ToInt32(stored.Json) : 0;

    /// <summary>The simulated limits are made for commands of eight bytes.</summary>
    public static byte[] Command(int key, int value) => [.. BitConverter.GetBytes(key), .. BitConverter.GetBytes(value)];

    public void Apply(in LogEntry entry, ulong chain)
    {
        if (entry.Type == EntryType.Command)
        {
            ReadOnlySpan<byte> pair = entry.Data.Span;
            _values.Apply(entry.Index, DictionaryCommand.Write($"{BitConverter.ToInt32(pair)}", DictionaryCommand.AnyVersion, pair[4..]));
            Watch.Applied($"{BitConverter.ToInt32(pair)}", entry.Index, BitConverter.ToInt32(pair[4..]));
        }

        Applied = entry.Index;
        Chain = chain;
    }

    public byte[] Save()
    {
        using MemoryStream snapshot = new();
        snapshot.Write([.. BitConverter.GetBytes(Applied), .. BitConverter.GetBytes(Chain)]);
        _values.CaptureSnapshot()(snapshot);
        return snapshot.ToArray();
    }

    public void Restore(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < 16)
        {
            (_values, Applied, Chain) = (new(), 0, 0);
            Watch = new WatchChecker(_values);
            return;
        }

        (Applied, Chain) = (BitConverter.ToUInt64(bytes), BitConverter.ToUInt64(bytes[8..]));
        _values.RestoreSnapshot(Applied, new MemoryStream(bytes[16..].ToArray()));
        Watch.Restored();
    }
}
