using System.Collections.Concurrent;

namespace SwarmNet.Engine.Tests.Registry;

/// <summary>Skips the pauses between attempts and adds them up. Timeouts expire only when the test says so.</summary>
internal sealed class RetryClock : TimeProvider
{
    private readonly ConcurrentQueue<ITimer> _timeouts = new();
    private long _ticks;

    public TimeSpan Elapsed => TimeSpan.FromTicks(Interlocked.Read(ref _ticks));

    public void ExpireTimeouts()
    {
        foreach (var timer in _timeouts.ToArray())
        {
            timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var isTimeout = state is CancellationTokenSource || dueTime == Timeout.InfiniteTimeSpan;
        Interlocked.Add(ref _ticks, isTimeout ? 0 : dueTime.Ticks);
        var timer = System.CreateTimer(callback, state, isTimeout ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, period);
        if (state is CancellationTokenSource)
        {
            _timeouts.Enqueue(timer);
        }

        return timer;
    }
}
