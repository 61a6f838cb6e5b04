namespace SwarmNet.Manager.Reconcile;

/// <summary>Reads the time of day, and notices by the monotonic clock when it was set or the host was suspended.</summary>
internal sealed class ClockWatch(TimeProvider time)
{
    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(2);

    private Reading _last = Reading.Take(time);

    /// <summary>Returns the time, and whether it has jumped since the last call.</summary>
    public (DateTimeOffset Now, bool HasJumped) Read()
    {
        var (last, next) = (_last, Reading.Take(time));
        _last = next;
        var passed = next.Time - last.Time;
        var least = time.GetElapsedTime(last.After, next.Before) - s_tolerance;
        var most = time.GetElapsedTime(last.Before, next.After) + s_tolerance;
        return (next.Time, passed < least || passed > most);
    }

    /// <summary>The time of day between two timestamps, so that a thread that is held up while it reads sees no jump.</summary>
    private readonly record struct Reading(long Before, DateTimeOffset Time, long After)
    {
        public static Reading Take(TimeProvider time) => new(time.GetTimestamp(), time.GetUtcNow(), time.GetTimestamp());
    }
}
