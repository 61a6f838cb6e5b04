using System.Net;

namespace SwarmNet.Floating.Core;

/// <summary>The key of the heartbeats, and the earlier keys that still count while the hosts change over. Pure.</summary>
internal sealed class KeyRing(ReadOnlyMemory<byte> first)
{
    private const int MaxKeys = 4;

    // Oldest first, so that a host which lacks the new key gets a valid heartbeat first.
    private readonly List<(ReadOnlyMemory<byte> Key, TimeSpan Until)> _keys = [(first, TimeSpan.MaxValue)];

    public void Change(ReadOnlyMemory<byte> key, TimeSpan oldUntil)
    {
        _keys[^1] = (_keys[^1].Key, oldUntil);
        _keys.Add((key, TimeSpan.MaxValue));
        if (_keys.Count > MaxKeys)
        {
            _keys.RemoveAt(0);
        }
    }

    /// <summary>One packet for each key that counts.</summary>
    public IEnumerable<byte[]> Sign(Heartbeat heartbeat, IPAddress address, TimeSpan now) =>
        _keys.Where(one => one.Until > now).Select(one => heartbeat.Write(address, one.Key.Span));

    /// <summary>Null unless the packet was signed with a key that counts.</summary>
    public Heartbeat? Verify(ReadOnlySpan<byte> packet, TimeSpan now)
    {
        foreach (var (key, until) in _keys)
        {
            if (until > now && Heartbeat.TryRead(packet, key.Span, out _, out var heartbeat))
            {
                return heartbeat;
            }
        }

        return null;
    }
}
