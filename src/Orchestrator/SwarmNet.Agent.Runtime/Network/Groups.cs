namespace SwarmNet.Agent.Network;

/// <summary>Sets by key, for what other nodes may say any number of times of one address. A key goes with its last member.</summary>
internal sealed class Groups<TKey, TMember>
    where TKey : notnull
{
    private readonly Dictionary<TKey, HashSet<TMember>> _groups = [];

    public IReadOnlyCollection<TKey> Keys => _groups.Keys;

    public IReadOnlyCollection<TMember> this[TKey key] => _groups.TryGetValue(key, out var members) ? members : Array.Empty<TMember>();

    /// <summary>True when the key is new.</summary>
    public bool Add(TKey key, TMember member)
    {
        if (_groups.TryGetValue(key, out var members))
        {
            members.Add(member);
            return false;
        }

        _groups.Add(key, [member]);
        return true;
    }

    /// <summary>True when the key is gone with it.</summary>
    public bool Remove(TKey key, TMember member) => _groups.TryGetValue(key, out var members) && members.Remove(member) && members.Count == 0 && _groups.Remove(key);
}
