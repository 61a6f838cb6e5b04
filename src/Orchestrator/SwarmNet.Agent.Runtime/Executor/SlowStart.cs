namespace SwarmNet.Agent.Executor;

/// <summary>
/// A task that may start slowly keeps running when its health check fails before the first success. After a time its node reports it
/// as overdue, which fails its deployment.
/// </summary>
internal static class SlowStart
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits for as long as the container runs without being healthy.</summary>
    public static async Task WaitAsync(Func<bool> isStarting, Action reportOverdue, TimeProvider time, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        while (isStarting())
        {
            if (time.GetElapsedTime(start) >= s_limit)
            {
                reportOverdue();
            }

            await Task.Delay(s_poll, time, cancellationToken);
        }
    }
}
