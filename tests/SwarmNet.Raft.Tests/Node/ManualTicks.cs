namespace SwarmNet.Raft.Tests;

/// <summary>Time for nodes that passes tick by tick, when the test says so.</summary>
internal sealed class ManualTicks : TimeProvider
{
    private readonly List<Timer> _timers = [];

    /// <summary>The period that the first node asks for now.</summary>
    public TimeSpan Period => _timers[0].Period;

    public void Tick()
    {
        lock (_timers)
        {
            _timers.ForEach(timer => timer.Fire());
        }
    }

    /// <summary>Lets time pass until something holds.</summary>
    public async Task UntilAsync(Func<bool> condition, CancellationToken cancellationToken)
    {
        while (!condition())
        {
            Tick();
            await Task.Delay(20, cancellationToken);
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        lock (_timers)
        {
            _timers.Add(new Timer(callback, state));
            _timers[^1].Change(dueTime, period);
            return _timers[^1];
        }
    }

    private sealed class Timer(TimerCallback callback, object? state) : ITimer
    {
        private volatile bool _isOn;

        public TimeSpan Period { get; private set; }

        public void Fire()
        {
            if (_isOn)
            {
                callback(state);
            }
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Period = period;
            _isOn = true;
            return true;
        }

        public void Dispose() => _isOn = false;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
