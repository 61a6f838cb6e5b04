namespace SwarmNet.Gossip.Tables;

/// <summary>Bytes that nodes take up in this one's tables: limited together, and for each.</summary>
internal sealed class Quota(int maxBytes, int maxBytesOfOne)
{
    private readonly Dictionary<string, int> _used = [];
    private int _total;

    public bool IsEmpty => _total == 0;

    public bool Fits(string owner, int bytes) => bytes <= maxBytes - _total && bytes <= maxBytesOfOne - _used.GetValueOrDefault(owner);

    /// <summary>Counts bytes that an owner takes, or (negative) gives back.</summary>
    public void Add(string owner, int bytes)
    {
        _total += bytes;
        int used = _used.GetValueOrDefault(owner) + bytes;
        if (used == 0)
        {
            _used.Remove(owner);
        }
        else
        {
            _used[owner] = used;
        }
    }
}
