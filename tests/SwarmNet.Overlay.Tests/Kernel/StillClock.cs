namespace SwarmNet.Overlay.Kernel;

/// <summary>Stands still until a test moves it, and then runs the timers that are due on the test's thread.</summary>
internal sealed class StillClock : TimeProvider
{
    private readonly List<Alarm> _alarms = [];
    private long _ticks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _alarms.Add(new Alarm(this, () => callback(state)));
        _alarms[^1].Change(dueTime, period);
        return _alarms[^1];
    }

    public void Advance(int milliseconds)
    {
        _ticks += TimeSpan.FromMilliseconds(milliseconds).Ticks;
        _alarms.FindAll(alarm => alarm.Due <= _ticks).ForEach(alarm => alarm.Ring());
    }

    private sealed class Alarm(StillClock clock, Action callback) : ITimer
    {
        public long? Due { get; private set; }

        public void Ring()
        {
            Due = null;
            callback();
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Due = dueTime == Timeout.InfiniteTimeSpan ? null : clock._ticks + dueTime.Ticks;
            return true;
        }

        public void Dispose() => Due = null;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
