namespace SwarmNet.Manager.Store;

/// <summary>
/// Whether a manager keeps up, judged by how late its periodic check gets its turn behind the work that waits. Heartbeats wait as long.
/// Time comes in as an argument. One loop reports; anybody may read.
/// </summary>
internal sealed class LeaderLoad
{
    /// <summary>Shorter delays are normal.</summary>
    public static readonly TimeSpan Noticeable = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_memory = TimeSpan.FromSeconds(10);

    private long _pauseTicks;
    private int _refusals;
    private TimeSpan _debt;

    /// <summary>How long a writer that can wait pauses after each transaction. Zero while the manager keeps up.</summary>
    public TimeSpan Pause => new(Volatile.Read(ref _pauseTicks));

    /// <summary>
    /// Whether living nodes may fail to get through: the check was late for half of the last ten seconds, or a connection was refused
    /// since the report before.
    /// </summary>
    public bool IsOverloaded { get; private set; }

    /// <summary>A connection was closed unheard. It may have been any node's.</summary>
    public void Refused() => Volatile.Write(ref _refusals, 1);

    /// <summary>A check came <paramref name="elapsed"/> after the last one, which is <paramref name="late"/> later than planned.</summary>
    public void Report(TimeSpan elapsed, TimeSpan late)
    {
        late = late < Noticeable ? TimeSpan.Zero : late < s_memory ? late : s_memory;
        _debt = (_debt * Math.Exp(-(elapsed / s_memory))) + late;
        IsOverloaded = Interlocked.Exchange(ref _refusals, 0) == 1 || _debt >= s_memory / 2;

        // One late check, as after a garbage collection, slows nothing down.
        var pause = _debt < s_longestPause * 2 ? TimeSpan.Zero : _debt / 10;
        Volatile.Write(ref _pauseTicks, Math.Min(pause.Ticks, s_longestPause.Ticks));
    }

    /// <summary>Forgets the load of a term that has ended.</summary>
    public void Reset()
    {
        (_debt, IsOverloaded) = (TimeSpan.Zero, false);
        Volatile.Write(ref _pauseTicks, 0);
    }
}
