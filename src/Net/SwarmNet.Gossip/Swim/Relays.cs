using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>Pings in another member's place. A nack tells it that its own network works (Lifeguard, section IV-A); an ack that comes after that is still passed on.</summary>
internal sealed class Relays(SwimContext context, Outbox outbox) : IScheduled
{
    private const int Capacity = 1024;

    /// <summary>Of the probe timeout: the nack must be there before the probe ends.</summary>
    private const double NackShare = 0.8;

    private readonly Dictionary<uint, (MemberAddress Requester, uint SeqNo, bool WantsNack)> _open = [];
    private readonly PriorityQueue<uint, TimeSpan> _timers = new();

    public TimeSpan Due => _timers.TryPeek(out _, out var time) ? time : TimeSpan.MaxValue;

    public void Start(in MessageFields request, MemberAddress requester)
    {
        if (_timers.Count < Capacity && request.Node.Length <= Member.MaxNameBytes && MemberAddress.Read(request.Target, request.Port) is { } target)
        {
            var seqNo = context.NextSeqNo();
            _open[seqNo] = (requester, request.SeqNo, request.Nack);
            _timers.Enqueue(seqNo, context.Now + (request.Nack ? NackShare * context.Profile.ProbeTimeout : context.Profile.ProbeInterval));
            outbox.Send(target, MessageWriter.Ping(stackalloc byte[MessageWriter.MaxBytes], seqNo, request.Node));
        }
    }

    public void Ack(uint seqNo)
    {
        if (_open.Remove(seqNo, out var relay))
        {
            outbox.Send(relay.Requester, MessageWriter.Ack(stackalloc byte[MessageWriter.FixedBytes], relay.SeqNo));
        }
    }

    public void Tick()
    {
        Span<byte> buffer = stackalloc byte[MessageWriter.FixedBytes];
        while (Due <= context.Now)
        {
            if (_timers.Dequeue() is var seqNo && _open.Remove(seqNo, out var relay) && relay.WantsNack)
            {
                outbox.Send(relay.Requester, MessageWriter.Nack(buffer, relay.SeqNo));
                _open[seqNo] = relay with { WantsNack = false };
                _timers.Enqueue(seqNo, context.Now + context.Profile.ProbeInterval);
            }
        }
    }
}
