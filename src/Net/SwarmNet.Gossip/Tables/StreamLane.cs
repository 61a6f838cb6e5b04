using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tables;

/// <summary>The streams of one kind: a few at a time, and one to a node. No kind waits for another.</summary>
/// <param name="context">Has the transport.</param>
/// <param name="kind">For the meter.</param>
/// <param name="width">How many at a time.</param>
internal sealed class StreamLane(TableContext context, string kind, int width)
{
    /// <summary>What one node gets, with a second of it at once: whoever asks in a few bytes must not get megabytes each time.</summary>
    private const double BytesPerSecond = 8 << 20;

    /// <summary>Nor must it have large tables hashed each time: a row that was read counts as so many bytes.</summary>
    private const int BytesPerRowRead = 4;

    private readonly HashSet<Peer> _open = [];
    private TimeSpan _due = TimeSpan.MaxValue;

    /// <summary>Streams begun so far.</summary>
    public int Sent { get; private set; }

    public bool IsIdle => _open.Count == 0;

    public bool IsFull => _open.Count >= width;

    /// <summary>When its owner should look at what is waiting.</summary>
    public TimeSpan Due => IsFull ? TimeSpan.MaxValue : _due;

    public void Sleep() => _due = TimeSpan.MaxValue;

    public void Wake() => _due = context.Now;

    /// <summary>Whether a time has come. If not, the lane is due then.</summary>
    public bool HasCome(TimeSpan time)
    {
        _due = time > context.Now && time < _due ? time : _due;
        return time <= context.Now;
    }

    /// <summary>If not, the lane is due when that may have changed.</summary>
    public bool Admits(Peer peer) => !IsFull && !_open.Contains(peer) && HasCome(peer.PaidUntil - TimeSpan.FromSeconds(1));

    /// <param name="peer">The receiver.</param>
    /// <param name="message">A user message.</param>
    /// <param name="rowsRead">How many rows were read to make it.</param>
    /// <param name="delivered">Runs when the stream has succeeded.</param>
    public void Send(Peer peer, ReadOnlySpan<byte> message, int rowsRead = 0, Action? delivered = null)
    {
        Sent++;
        _open.Add(peer);
        peer.PaidUntil = (peer.PaidUntil > context.Now ? peer.PaidUntil : context.Now)
            + TimeSpan.FromSeconds(Math.Max(message.Length, rowsRead * BytesPerRowRead) / BytesPerSecond);
        context.Swim.Context.Transport.Exchange(peer.Member.Address, MessageWriter.UserStream(message), isDone =>
        {
            TableTelemetry.Streams.Add(1, new("kind", kind), new("outcome", isDone ? "done" : "failed"));
            _open.Remove(peer);
            if (isDone)
            {
                delivered?.Invoke();
            }

            Wake();
        });
    }
}
