using System.Collections.Concurrent;

namespace SwarmNet.Dns.Forwarding;

/// <summary>Stands still until it is moved, and knows how many timers are set.</summary>
internal sealed class Clock : TimeProvider
{
    private readonly ConcurrentDictionary<Alarm, long> _due = [];
    private long _milliseconds = 77_000;

    public int Timers => _due.Count;

    public override long TimestampFrequency => 5000;

    public override long GetTimestamp() => Volatile.Read(ref _milliseconds) * 5;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(this, () => callback(state));
        alarm.Change(dueTime, period);
        return alarm;
    }

    /// <summary>In one jump.</summary>
    public void Advance(double seconds)
    {
        var now = Interlocked.Add(ref _milliseconds, (long)Math.Round(seconds * 1000));
        foreach (var (alarm, _) in _due.ToArray().Where(one => one.Value <= now && _due.TryRemove(one)))
        {
            alarm.Ring();
        }
    }

    private sealed class Alarm(Clock clock, Action ring) : ITimer
    {
        public Action Ring => ring;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            clock._due[this] = dueTime == Timeout.InfiniteTimeSpan ? long.MaxValue : clock._milliseconds + (long)dueTime.TotalMilliseconds;
            return true;
        }

        public void Dispose() => clock._due.TryRemove(this, out _);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
