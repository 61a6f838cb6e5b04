using Entry = System.Collections.Generic.KeyValuePair<SwarmNet.Overlay.Balancing.Sockets.ServiceKey, SwarmNet.Overlay.Balancing.Sockets.ServiceValue>;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// The steps from the entries that services have to those that they should have: first all <see cref="Writes"/>, then all <see cref="Deletions"/>. Between any two a
/// header counts only slots that are there, and a slot names a backend of before or of afterwards. Pure.
/// </summary>
internal sealed class ServiceChanges
{
    private readonly Dictionary<ServiceKey, ServiceValue> _before = [];

    /// <summary>Of each service members, then slots, then the header. <c>Old</c> is what is replaced.</summary>
    public List<(ServiceKey Key, ServiceValue Value, ServiceValue? Old)> Writes { get; } = [];

    /// <summary>Of each service the header, then slots, then members.</summary>
    public List<Entry> Deletions { get; } = [];

    /// <summary>Virtual addresses that take new flows and did not.</summary>
    public HashSet<Address> Served { get; } = [];

    /// <summary>Those that no longer do.</summary>
    public HashSet<Address> Unserved { get; } = [];

    public int Count => Writes.Count + Deletions.Count;

    /// <param name="vip">The service.</param>
    /// <param name="present">What it has, in any order.</param>
    /// <param name="wanted">As <see cref="ServiceEntries.Of"/> makes them; empty = it goes.</param>
    public void Add(Address vip, Entry[] present, Entry[] wanted)
    {
        _before.Clear();
        foreach ((ServiceKey key, ServiceValue value) in present)
        {
            _before.Add(key, value);
        }

        foreach ((ServiceKey key, ServiceValue value) in wanted)
        {
            if (!_before.Remove(key, out ServiceValue old))
            {
                Writes.Add((key, value, null));
            }
            else if (!old.Means(value))
            {
                Writes.Add((key, value, old));
            }
        }

        if (_before.Count > 0)
        {
            Deletions.AddRange(_before.OrderBy(static entry => entry.Key.Slot switch { ServiceKey.Header => 0, ServiceKey.Member => 2, _ => 1 }));
        }

        bool isServed = ServiceEntries.IsServed(wanted);
        if (isServed != ServiceEntries.IsServed(present))
        {
            (isServed ? Served : Unserved).Add(vip);
        }
    }
}
