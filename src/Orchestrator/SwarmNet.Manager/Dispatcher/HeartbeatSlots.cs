namespace SwarmNet.Manager.Dispatcher;

/// <summary>
/// Spreads the nodes' heartbeats over instants that are at most 250 ms apart. Most of a lone heartbeat's cost is waking the leader's
/// threads, and heartbeats that arrive together share that. Pure.
/// </summary>
internal static class HeartbeatSlots
{
    private static readonly TimeSpan s_maxSpread = TimeSpan.FromMilliseconds(500);

    /// <summary>The pause until a node's next heartbeat. It differs from the period by at most a tenth, and half a second.</summary>
    /// <param name="period">The swarm's period.</param>
    /// <param name="now">The dispatcher's monotonic clock.</param>
    /// <param name="draw">A random number from 0 to below 1.</param>
    public static TimeSpan Pause(TimeSpan period, TimeSpan now, double draw)
    {
        // The slot nearest to the period, or one of its neighbours.
        var slot = Math.Max(1, Math.Min(s_maxSpread.Ticks, period.Ticks / 10) / 2);
        var nearest = ((now + period).Ticks + (slot / 2)) / slot;
        return new TimeSpan((nearest - 1 + (long)(draw * 3)) * slot) - now;
    }
}
