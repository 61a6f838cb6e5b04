namespace SwarmNet.Agent.Network;

/// <summary>
/// The keys of one network's tables that have changed since they were read, for as long as reading those alone tells all. Not thread-safe.
/// </summary>
internal sealed class ChangedKeys
{
    /// <summary>Other nodes choose the keys: beyond these the tables are read whole.</summary>
    public const int Capacity = 4096;

    /// <summary>By <see cref="EndpointKey.EndpointOf"/>; null for an endpoint that has several generations in the tables.</summary>
    private readonly Dictionary<string, string?> _onlyKeys = new(StringComparer.Ordinal);
    private HashSet<string>? _changed = [];

    public void Add(string key)
    {
        if (_changed?.Add(key) == true && _changed.Count > Capacity)
        {
            _changed = null;
        }
    }

    /// <summary>Those added since the last call; null = too many.</summary>
    public HashSet<string>? Take()
    {
        var taken = _changed;
        _changed = taken is null ? null : [];
        return taken;
    }

    /// <summary>
    /// Notes whether a table has this key now. False when its endpoint has another key too, as after a restart of its owner: which of them counts shows only in the whole tables.
    /// </summary>
    public bool Note(string key, bool isPresent)
    {
        var endpoint = EndpointKey.EndpointOf(key).ToString();
        if (_onlyKeys.TryGetValue(endpoint, out var only) && only != key)
        {
            _onlyKeys[endpoint] = null;
            return false;
        }

        _ = isPresent ? _onlyKeys.TryAdd(endpoint, key) : _onlyKeys.Remove(endpoint);
        return true;
    }
}
