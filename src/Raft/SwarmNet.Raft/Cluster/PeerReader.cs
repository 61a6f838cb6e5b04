using System.Buffers;

namespace SwarmNet.Raft;

/// <summary>
/// Reads a peer's messages on a thread that may block, and does the node's work for them there. At an idle follower one thread so takes an entry,
/// writes it, and answers. Heartbeats come on another connection, and do not wait for that.
/// </summary>
internal static class PeerReader
{
    private const int BufferBytes = 64 << 10;

    // After so many bytes, more may wait in the socket.
    private const int BusyBytes = 8 << 10;

    // Less than the sender waits for its bytes to be taken.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(4);

    /// <summary>Runs until the stream ends.</summary>
    /// <exception cref="IOException">It broke, or brought something else than messages of that peer.</exception>
    public static void Run(Stream stream, RaftNode node, ulong peerId, RemovalWatch removal)
    {
        FrameReader frames = new();
        byte[] buffer = new byte[BufferBytes];
        int kept = 0;
        while (stream.Read(buffer.AsSpan(kept)) is > 0 and int count)
        {
            ReadOnlySequence<byte> rest = new(buffer, 0, kept + count);
            int entries = 0;
            FrameStatus status;
            while ((status = frames.TryRead(ref rest, out RaftMessage message)) == FrameStatus.Message && message.From == peerId)
            {
                entries += message.Entries.Length;
                removal.Hear(message.Type);
                Queue(node, message);
            }

            // When more than one entry has come, more are on their way: the disk's thread writes, and this one reads on.
            if (entries == 1 && rest.IsEmpty && kept + count < BusyBytes)
            {
                node.WorkAndWrite();
            }
            else if (rest.Length < kept + count)
            {
                node.Work();
            }

            if (status != FrameStatus.Incomplete)
            {
                throw new IOException($"It brought something else than messages of node {peerId:x}.");
            }

            buffer = Keep(buffer, rest.FirstSpan, isAtStart: rest.Length == kept + count);
            kept = (int)rest.Length;
        }
    }

    // The buffer grows with a long message as that comes, which the frames' reader bounds, and is small again after it.
    private static byte[] Keep(byte[] buffer, ReadOnlySpan<byte> rest, bool isAtStart)
    {
        byte[] next = rest.Length == buffer.Length ? new byte[2 * buffer.Length] : rest.IsEmpty && buffer.Length > BufferBytes ? new byte[BufferBytes] : buffer;
        if (next != buffer || !isAtStart)
        {
            rest.CopyTo(next);
        }

        return next;
    }

    private static void Queue(RaftNode node, in RaftMessage message)
    {
        if (node.TryQueue(message))
        {
            return;
        }

        node.Work();
        using CancellationTokenSource patience = new(s_patience);
        try
        {
            node.ReceiveAsync(message, patience.Token).AsTask().GetAwaiter().GetResult();
        }
        catch (OperationCanceledException)
        {
            // Dropped, before the sender takes the connection for dead and makes another one.
        }
    }
}
