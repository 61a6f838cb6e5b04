namespace SwarmNet.Raft;

/// <summary>
/// The changes that one reader has not taken yet. A reader that is too far behind loses them all, and needs a new list instead. Used under
/// the lock of its <see cref="DictionaryMachine"/>.
/// </summary>
internal sealed class DictionaryWatch(string prefix, long maxBytes = RaftDictionary.MaxWatchBytes)
{
    private readonly Queue<(KeyValuePair<string, StoredValue> Change, long Bytes)> _changes = new();
    private long _bytes;
    private TaskCompletionSource? _reader;

    public string Prefix => prefix;

    /// <summary>While this is true, no changes are kept, because the list will have them.</summary>
    public bool NeedsList { get; private set; } = true;

    /// <summary>Ends when there is something to take.</summary>
    public Task WaitAsync() => NeedsList || _changes.Count > 0
        ? Task.CompletedTask
        : (_reader ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Keeps a change that takes <paramref name="bytes"/>. An empty value is a removal.</summary>
    public void Add(string key, StoredValue value, long bytes)
    {
        if (_bytes + bytes > maxBytes)
        {
            Reset();
            return;
        }

        _bytes += bytes;
        _changes.Enqueue((new(key, value), bytes));
        WakeReader();
    }

    public bool TryTake(out KeyValuePair<string, StoredValue> change)
    {
        bool isTaken = _changes.TryDequeue(out (KeyValuePair<string, StoredValue> Change, long Bytes) oldest);
        change = oldest.Change;
        _bytes -= oldest.Bytes;
        return isTaken;
    }

    public void Reset()
    {
        NeedsList = true;
        _changes.Clear();
        _changes.TrimExcess();
        _bytes = 0;
        WakeReader();
    }

    public void Listed() => NeedsList = false;

    private void WakeReader()
    {
        _reader?.SetResult();
        _reader = null;
    }
}
