using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>A set that hands its items out in turn, in a random order. Each operation is O(1).</summary>
internal sealed class RandomSet<T>
    where T : class
{
    private readonly List<T> _items = [];
    private readonly Dictionary<T, int> _places = [];
    private Round _round;

    public int Count => _items.Count;

    public IReadOnlyList<T> Items => _items;

    public bool Contains(T item) => _places.ContainsKey(item);

    public T Next(Random random) => _items[_round.Next(Count, random)];

    public void Add(T item)
    {
        if (_places.TryAdd(item, Count))
        {
            _items.Add(item);
        }
    }

    public void Remove(T item)
    {
        if (_places.TryGetValue(item, out var place))
        {
            _places[_items[place] = _items[^1]] = place;
            _places.Remove(item);
            _items.RemoveAt(Count - 1);
        }
    }
}
