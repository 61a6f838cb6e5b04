namespace SwarmNet.Raft.Tests;

/// <summary>
/// One direction of a link with a rate. Entries and snapshots wait for all before them. Other messages have a connection of their own, as
/// in <see cref="RaftTransport"/>, and wait only for what fits into the router's queue.
/// </summary>
internal sealed class SimulatedLink(EventQueue events, long bitsPerSecond)
{
    // What RaftTransport queues before it drops messages.
    private const long QueueBytes = 8 << 20;

    private const long RouterQueueMicroseconds = 200_000;

    private long _busyUntil;

    /// <summary>What the link has taken so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>The longest backlog. With a router that queues all of it, a heartbeat would have waited so long.</summary>
    public long LongestWaitMicroseconds { get; private set; }

    public static long MicrosecondsFor(long bytes, long bitsPerSecond) => bytes * 8_000_000 / bitsPerSecond;

    /// <summary>Queues a message. Returns the time until its last byte has left, or null if the queue is full.</summary>
    public long? Transmit(in RaftMessage message)
    {
        long wait = Math.Max(0, _busyUntil - events.Now);
        bool isBulk = message.Type is RaftMessageType.AppendEntries or RaftMessageType.InstallSnapshot;
        if (isBulk && wait > MicrosecondsFor(QueueBytes, bitsPerSecond))
        {
            return null;
        }

        int bytes = Frame.HeaderBytes + RaftMessageCodec.SizeOf(message);
        Bytes += bytes;
        LongestWaitMicroseconds = Math.Max(LongestWaitMicroseconds, wait);
        long duration = MicrosecondsFor(bytes, bitsPerSecond);
        _busyUntil = events.Now + wait + duration;
        return duration + (isBulk ? wait : Math.Min(wait, RouterQueueMicroseconds));
    }
}
