namespace SwarmNet.Raft;

/// <summary>
/// How many bytes may be in flight to a member that catches up. TCP alone fills the queue of a slow link, and heartbeats and new entries
/// then wait in that queue. So the window follows the delay: it grows while answers come about as fast as the fastest one, and shrinks
/// when they take longer.
/// </summary>
/// <param name="slackTicks">The delay that the transfer may add to a round trip.</param>
internal sealed class CatchUpWindow(int slackTicks)
{
    public const int MinBytes = 32 << 10;

    /// <summary>Enough for 200 Mbit/s at 150 ms, and half of what <see cref="RaftTransport"/> queues by default.</summary>
    public const int MaxBytes = 4 << 20;

    private const int MessagesPerWindow = 8;

    private long _fastestTicks;

    public int Bytes { get; private set; } = MinBytes;

    /// <summary>The size of one message. Several share the window, so that the link stays busy while an answer travels.</summary>
    public int MessageBytes => Math.Max(Bytes / MessagesPerWindow, MinBytes / 2);

    /// <summary>Takes the answer to a message of <paramref name="bytes"/> that was sent <paramref name="ticks"/> ago.</summary>
    public void Acknowledge(long bytes, long ticks)
    {
        // The smallest window causes no queue. Any delay is then that of the path or of other traffic, and yielding would not shorten it.
        _fastestTicks = Bytes == MinBytes ? ticks : Math.Min(_fastestTicks, ticks);
        Bytes = (int)Math.Clamp(Bytes + ChangeFor(bytes, ticks - _fastestTicks), MinBytes, MaxBytes);
    }

    /// <summary>Starts small again, as the new connection does after a loss.</summary>
    public void Reset() => Bytes = MinBytes;

    // Over one round trip, the window doubles without a delay, grows by half within the slack, and loses a quarter beyond it.
    private long ChangeFor(long bytes, long delayTicks)
    {
        if (delayTicks == 0)
        {
            return bytes;
        }

        return delayTicks <= slackTicks ? bytes / 2 : -bytes / 4;
    }
}
