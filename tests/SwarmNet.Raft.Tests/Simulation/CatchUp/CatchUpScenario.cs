namespace SwarmNet.Raft.Tests;

/// <summary>An empty member behind a link with a rate, and what the cluster does meanwhile.</summary>
internal sealed record CatchUpScenario(int StateMegabytes, int MegabitsPerSecond, int RoundTripMilliseconds)
{
    public const int CommandBytes = 100;

    public int WritesPerSecond { get; init; }

    /// <summary>The leader has no snapshot yet, so the whole state travels as entries.</summary>
    public bool IsStateInLog { get; init; }

    /// <summary>As in release 17ea176a, a snapshot lets the log forget all but its tail.</summary>
    public bool HasOldRetention { get; init; }

    /// <summary>As in release 17ea176a, pieces have 1 MiB and are repeated after an election timeout, and entries are not paced.</summary>
    public bool HasOldSending { get; init; }

    /// <summary>The member takes only the first of the pieces that arrive within one turn.</summary>
    public bool DropsPieces { get; init; }

    /// <summary>The member's link loses everything between these seconds.</summary>
    public (double From, double To) Outage { get; init; }

    public long StateBytes => StateMegabytes * 1_000_000L;

    public long BitsPerSecond => MegabitsPerSecond * 1_000_000L;
}
