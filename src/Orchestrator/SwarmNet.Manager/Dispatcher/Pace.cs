namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Limits messages or writes to one in each interval, so that many changes share one. The first few after a quiet time do not wait,
/// because the steps of a replacement, and of a chain of dependencies, follow each other closely.
/// </summary>
internal sealed class Pace(TimeProvider time, TimeSpan interval)
{
    public const int Burst = 16;

    private readonly long _start = time.GetTimestamp();
    private TimeSpan _paidUntil;

    /// <summary>Counts one, and returns the pause that follows it.</summary>
    public TimeSpan Sent()
    {
        var now = time.GetElapsedTime(_start);
        _paidUntil = (_paidUntil > now ? _paidUntil : now) + interval;
        return new(Math.Max(0, (_paidUntil - now - ((Burst - 1) * interval)).Ticks));
    }
}
