namespace SwarmNet.Protocol;

/// <summary>
/// Aligns the periodic checks of a process, so that they share their wake-ups. Waking costs an idle daemon more than the checks do.
/// </summary>
public static class Polling
{
    /// <summary>
    /// The delay until the system's timer clock reaches a multiple of <paramref name="period"/>: between a half and one and a half periods.
    /// With any other clock it is the period itself.
    /// </summary>
    public static TimeSpan Delay(TimeSpan period, TimeProvider time)
    {
        var length = (long)period.TotalMilliseconds;
        return time != TimeProvider.System || length <= 0 ? period
            : TimeSpan.FromMilliseconds(length + (length / 2) - ((Environment.TickCount64 + (length / 2)) % length));
    }
}
