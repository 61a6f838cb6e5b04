namespace SwarmNet.Raft;

/// <summary>The appends, or pieces of a snapshot, on their way to one follower: a ring of where each ends, and its bytes.</summary>
internal sealed class Inflights
{
    /// <summary>Instead of the tick of sending, for a message that is no part of catching up.</summary>
    public const long NotPaced = -1;

    private (ulong LastIndex, long Bytes, long SentAt)[] _ring = new (ulong, long, long)[8];
    private int _start;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public void Add(ulong lastIndex, long bytes, long sentAt)
    {
        if (Count == _ring.Length)
        {
            (ulong, long, long)[] larger = new (ulong, long, long)[_ring.Length * 2];
            for (int i = 0; i < Count; i++)
            {
                larger[i] = _ring[(_start + i) & (_ring.Length - 1)];
            }

            _ring = larger;
            _start = 0;
        }

        _ring[(_start + Count++) & (_ring.Length - 1)] = (lastIndex, bytes, sentAt);
        Bytes += bytes;
    }

    /// <summary>Appends that end at or before <paramref name="index"/> have arrived.</summary>
    public void FreeTo(ulong index, CatchUpWindow window, long now)
    {
        while (Count > 0 && _ring[_start].LastIndex <= index)
        {
            if (_ring[_start].SentAt != NotPaced)
            {
                window.Acknowledge(_ring[_start].Bytes, now - _ring[_start].SentAt);
            }

            Bytes -= _ring[_start].Bytes;
            _start = (_start + 1) & (_ring.Length - 1);
            Count--;
        }
    }

    public void Clear()
    {
        Count = _start = 0;
        Bytes = 0;
    }
}
