namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Limits a stream of assignments to ten messages a second, so that many changes share one. The first few after a quiet time do not wait,
/// because the steps of one task's replacement follow each other closely.
/// </summary>
internal sealed class AssignmentPace(TimeProvider time)
{
    public const int Burst = 4;

    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly long _start = time.GetTimestamp();
    private TimeSpan _paidUntil;

    /// <summary>Counts a message, and returns the pause that follows it.</summary>
    public TimeSpan Sent()
    {
        var now = time.GetElapsedTime(_start);
        _paidUntil = (_paidUntil > now ? _paidUntil : now) + Interval;
        return new(Math.Max(0, (_paidUntil - now - ((Burst - 1) * Interval)).Ticks));
    }
}
