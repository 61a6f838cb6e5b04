using SwarmNet.Netlink;

namespace SwarmNet.Overlay.Balancing;

/// <summary>
/// Lets many changes share one walk through a kernel table that belongs to the whole machine. It comes soon after the first, and a
/// period after the walk before at the earliest. Callers hold the owner's lock.
/// </summary>
/// <param name="owner">Held during each walk.</param>
/// <param name="walk">Does all that has been asked for. If it throws, it stays due.</param>
/// <param name="time">The clock.</param>
internal sealed class SharedWalk(Lock owner, Action walk, TimeProvider time) : IDisposable
{
    /// <summary>With the walk's own time, this stays within the 250 ms that are promised.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    /// <summary>What comes in one message, such as a task's departure from both families of a port, shares even the first walk.</summary>
    private static readonly TimeSpan _leastWait = TimeSpan.FromMilliseconds(20);

    private ITimer? _timer;
    private long? _lastWalk;
    private bool _isDue;
    private bool _isScheduled;

    /// <param name="mayWait">False to walk now in any case.</param>
    public void Request(bool mayWait)
    {
        _isDue = true;
        if (!mayWait)
        {
            Flush();
        }
        else if (!_isScheduled)
        {
            TimeSpan rest = _lastWalk is { } last ? Period - time.GetElapsedTime(last) : TimeSpan.Zero;
            _timer ??= time.CreateTimer(_ => TryFlush(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _isScheduled = _timer.Change(rest > _leastWait ? rest : _leastWait, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Walks now if a walk is due.</summary>
    public void Flush()
    {
        if (_isDue)
        {
            _lastWalk = time.GetTimestamp();
            walk();
            _isDue = false;
        }
    }

    /// <summary>Makes a last attempt at a walk that is due. Needs no lock.</summary>
    public void Dispose()
    {
        lock (owner)
        {
            TryFlush();
            _isDue = false;
            _timer?.Dispose();
        }
    }

    private void TryFlush()
    {
        try
        {
            lock (owner)
            {
                _isScheduled = false;
                Flush();
            }
        }
        catch (Exception e) when (e is IOException or NetlinkException or OverlayException or ObjectDisposedException)
        {
            // The owner's next repair tries again, and has a caller to tell.
        }
    }
}
