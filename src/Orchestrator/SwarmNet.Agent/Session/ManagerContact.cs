namespace SwarmNet.Agent.Session;

/// <summary>When a leader last answered this node's heartbeat. Outlives sessions. Thread-safe.</summary>
public sealed class ManagerContact(TimeProvider time)
{
    private long _sentAt = time.GetTimestamp();
    private long _periodTicks;

    /// <summary>The time since the last answered heartbeat was sent; before the first one, since the start.</summary>
    public TimeSpan Silence => time.GetElapsedTime(Volatile.Read(ref _sentAt));

    /// <summary>The period that the leader asked for last; zero before that.</summary>
    public TimeSpan HeartbeatPeriod => new(Volatile.Read(ref _periodTicks));

    /// <summary>Whether a manager has refused the last session because the node was removed from the swarm.</summary>
    public bool IsRemoved { get; internal set; }

    /// <summary>Notes the answer to a heartbeat that was sent at the timestamp <paramref name="sentAt"/>.</summary>
    public void Answered(long sentAt, TimeSpan period)
    {
        Volatile.Write(ref _periodTicks, period.Ticks);
        Volatile.Write(ref _sentAt, sentAt);
    }
}
