namespace SwarmNet.Raft.Tests;

/// <summary>
/// Reads a watch of a simulated dictionary, often too slowly for its small buffer. Each list must equal the state at its moment, and the
/// changes after it must equal the log's, without a gap.
/// </summary>
internal sealed class WatchChecker
{
    // Of the registers 0, 1, 2 and so on, it matches only some.
    private const string Prefix = "1";
    private const int BufferBytes = 400;

    private readonly DictionaryMachine _machine;
    private readonly DictionaryWatch _watch = new(Prefix, BufferBytes);
    private readonly Queue<(string Key, ulong Index, int Value)> _expected = [];
    private bool _isRestored;

    public WatchChecker(DictionaryMachine machine)
    {
        _machine = machine;
        machine.Add(_watch);
    }

    public void Applied(string key, ulong index, int value)
    {
        if (key.StartsWith(Prefix, StringComparison.Ordinal))
        {
            _expected.Enqueue((key, index, value));
        }

        // It follows from the log, and so takes nothing from the seed.
        if (index % 11 == 0)
        {
            Read();
        }
    }

    public void Restored() => _isRestored = true;

    /// <summary>Takes all that the watch has.</summary>
    public void Read()
    {
        while (_machine.WaitAsync(_watch).IsCompleted)
        {
            (bool isList, List<KeyValuePair<string, StoredValue>> entries) = _machine.Take(_watch);
            if (isList)
            {
                Require(entries.ToHashSet().SetEquals(_machine.List(Prefix)), "a list differs from the state");
                _expected.Clear();
                _isRestored = false;
                continue;
            }

            (string key, StoredValue stored) = entries.Single();
            bool isNext = _expected.TryDequeue(out var next) && next == (key, stored.Version, BitConverter.ToInt32(stored.Json));
            Require(isNext, $"it gives entry {stored.Version} where the log has {next}");
        }

        Require(!_isRestored, "it does not start again after a snapshot");
        Require(_expected.Count == 0, $"it misses {_expected.Count} changes");
    }

    private static void Require(bool holds, string problem)
    {
        if (!holds)
        {
            throw new SimulationFailure("watch", problem);
        }
    }
}
