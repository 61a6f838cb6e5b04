using SwarmNet.Netlink;

namespace SwarmNet.Overlay.Balancing;

/// <summary>
/// Lets many changes share one walk through a kernel table that belongs to the whole machine. After a quiet period the walk is made at
/// once, and otherwise at the end of that period. Callers hold the owner's lock.
/// </summary>
/// <param name="owner">Held during each walk.</param>
/// <param name="walk">Does all that has been asked for. If it throws, it stays due.</param>
/// <param name="time">The clock.</param>
internal sealed class SharedWalk(Lock owner, Action walk, TimeProvider time) : IDisposable
{
    /// <summary>With the walk's own time, this stays within the 250 ms that are promised.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    private ITimer? _timer;
    private long? _lastWalk;
    private bool _isDue;

    /// <param name="mayWait">False to walk now in any case.</param>
    public void Request(bool mayWait)
    {
        _isDue = true;
        TimeSpan wait = mayWait && _lastWalk is { } last ? Period - time.GetElapsedTime(last) : TimeSpan.Zero;
        if (wait > TimeSpan.Zero)
        {
            _timer ??= time.CreateTimer(_ => TryFlush(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Change(wait, Timeout.InfiniteTimeSpan);
        }
        else
        {
            Flush();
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
                Flush();
            }
        }
        catch (Exception e) when (e is IOException or NetlinkException or OverlayException or ObjectDisposedException)
        {
            // The owner's next change or repair tries again, and has a caller to tell.
        }
    }
}
