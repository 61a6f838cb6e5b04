using System.Text;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>
/// SWIM (Das, Gupta, Motivala 2002) with Lifeguard (Dadgar, Phillips, Currey 2018) in memberlist's form, as a state machine: no sockets, no clock, one caller at a time.
/// Its owner says the time, hands in what has arrived, and calls <see cref="Tick"/> when that is <see cref="Due"/>.
/// </summary>
internal sealed class SwimCore
{
    /// <summary>memberlist puts a compound into another one when broadcasts ride on it.</summary>
    private const int MaxDepth = 2;
    private const int MaxErrorBytes = 1024;
    private const int MaxPayloadBytes = 512;

    private readonly Prober _prober;
    private readonly Relays _relays;
    private readonly List<IScheduled> _scheduled;

    public SwimCore(SwimContext context)
    {
        (Context, Outbox) = (context, new(context));
        Membership = new(context, Outbox.News);
        (PushPull, _prober, _relays) = (new(context, Membership, Outbox.News), new(context, Membership, Outbox), new(context, Outbox));
        _scheduled = [_prober, _relays, Membership, PushPull, Outbox];
        if (context.Members.Count == 1)
        {
            Membership.Announce(context.Members.Self);
        }
    }

    public SwimContext Context { get; }

    public Outbox Outbox { get; }

    public Membership Membership { get; }

    public PushPull PushPull { get; }

    /// <summary>By sequence number, who waits for the ack of a ping that is no probe. The owner enters and removes them.</summary>
    public Dictionary<uint, Action> Pings { get; } = [];

    /// <summary>Never in the past, and at most a probe away. Any call may make it earlier.</summary>
    public TimeSpan Due
    {
        get
        {
            var due = long.MaxValue;
            foreach (var part in _scheduled)
            {
                due = Math.Min(due, part.Due.Ticks);
            }

            return new(Math.Max(due, Context.Now.Ticks));
        }
    }

    /// <summary>Has what rides on the membership run by the same clock, before the round of gossip.</summary>
    public void Schedule(IScheduled part) => _scheduled.Insert(_scheduled.Count - 1, part);

    /// <summary>Before every other call. A node that comes late has stood still, which must not be held against others.</summary>
    public void Advance(TimeSpan now)
    {
        if (now - Due is var pause && pause > Context.Profile.ProbeTimeout / 2)
        {
            _prober.Postpone(pause);
            Membership.Postpone(pause);
            Context.Health++;
        }

        Context.Now = now;
    }

    public void Tick()
    {
        foreach (var part in _scheduled)
        {
            if (part.Due <= Context.Now)
            {
                part.Tick();
            }
        }
    }

    /// <summary>A datagram as it came.</summary>
    public void HandlePacket(ReadOnlySpan<byte> packet, MemberAddress source)
    {
        using PooledBytes scratch = new(2 * PacketCodec.MaxBytes);
        var status = PacketCodec.Open(packet, Context.Layers, scratch.Span, out var message);
        var hasAnswered = false;
        if (status != WireStatus.Complete || !Handle(message, source, 0, ref hasAnswered))
        {
            Context.Strangers.ReportPacket(source, status == WireStatus.Complete ? WireStatus.Malformed : status, Context.Now);
        }
    }

    /// <summary>What <see cref="StreamCodec.Open"/> made of a connection that another one opened. Returns the plain answer, which may be empty.</summary>
    public ReadOnlyMemory<byte> HandleRequest(WireStatus status, ReadOnlySpan<byte> message, MemberAddress source)
    {
        switch (Read(status == WireStatus.Complete ? message : default, out var header, out var body))
        {
            case MessageType.Ping:
                return IsForUs(header) ? MessageWriter.Ack(stackalloc byte[MessageWriter.FixedBytes], header.SeqNo).ToArray() : [];
            case MessageType.User:
                HandleUser(body[..header.UserMsgLen]);
                return default;
            case MessageType.PushPull:
                // From before the merge: the other side must see what was believed of it.
                var state = PushPull.Encode(header.Join);
                if (PushPull.Merge(header, body) is not { } reason)
                {
                    return state;
                }

                Context.Strangers.Report(source, reason, Context.Now);
                return MessageWriter.Error(reason);
            default:
                Context.Strangers.Report(source, status == WireStatus.Complete ? WireStatus.Malformed : status, Context.Now);
                return MessageWriter.Error("the keys or labels differ, or the message cannot be read");
        }
    }

    /// <summary>The same for the answer to a request of this node. Returns what is wrong with it, or null.</summary>
    public string? HandleAnswer(WireStatus status, ReadOnlySpan<byte> message)
    {
        switch (Read(status == WireStatus.Complete ? message : default, out var header, out var body))
        {
            case MessageType.Ack:
                _prober.Ack(header, isByTcp: true);
                return null;
            case MessageType.PushPull:
                return PushPull.Merge(header, body);
            case MessageType.Error:
                return $"it refused: {Encoding.UTF8.GetString(header.Error[..Math.Min(header.Error.Length, MaxErrorBytes)])}";
            default:
                return status == WireStatus.NeedsMore ? "it closed the connection without an answer" : Strangers.Explain(status);
        }
    }

    private static MessageType? Read(ReadOnlySpan<byte> message, out MessageFields fields, out ReadOnlySpan<byte> rest)
    {
        MsgPackReader reader = new(message.IsEmpty ? default : message[1..]);
        var isRead = MessageFields.TryRead(ref reader, out fields);
        rest = isRead ? message[(1 + reader.Position)..] : default;
        return isRead ? (MessageType)message[0] : null;
    }

    /// <summary>A packet gets one answer, however many pings are in it: its source may be forged.</summary>
    private bool Handle(ReadOnlySpan<byte> message, MemberAddress source, int depth, ref bool hasAnswered)
    {
        if (message is [(byte)MessageType.Compound, ..] && depth < MaxDepth)
        {
            var isWhole = true;
            for (CompoundReader parts = new(message); parts.TryRead(out var part);)
            {
                isWhole &= Handle(part, source, depth + 1, ref hasAnswered);
            }

            return isWhole;
        }

        if (message is [(byte)MessageType.User, .. var user])
        {
            HandleUser(user);
            return true;
        }

        switch (Read(message, out var fields, out _))
        {
            case MessageType.Ping when !hasAnswered:
                Answer(fields, MemberAddress.Read(fields.SourceAddr, fields.SourcePort) ?? source);
                return hasAnswered = true;
            case MessageType.IndirectPing when !hasAnswered:
                _relays.Start(fields, MemberAddress.Read(fields.SourceAddr, fields.SourcePort) ?? source);
                return hasAnswered = true;
            case MessageType.Ack when _prober.Ack(fields, isByTcp: false) is { } probed:
                PushPull.Compare(probed, fields.Digest);
                return true;
            case MessageType.Ack:
                _relays.Ack(fields.SeqNo);
                Pings.GetValueOrDefault(fields.SeqNo)?.Invoke();
                return true;
            case MessageType.Nack:
                _prober.Nack(fields.SeqNo);
                return true;
            case MessageType.Alive:
                Membership.Alive(fields);
                return true;
            case MessageType.Suspect when Member.IsName(fields.From):
                Membership.Suspect(fields.Node, fields.Incarnation, fields.From);
                return true;
            case MessageType.Dead when Member.IsName(fields.From):
                Membership.Dead(fields.Node, fields.Incarnation, fields.From);
                return true;
            default:
                return false;
        }
    }

    private void Answer(in MessageFields ping, MemberAddress sender)
    {
        if (IsForUs(ping))
        {
            Outbox.Send(sender, MessageWriter.Ack(stackalloc byte[MessageWriter.MaxBytes], ping.SeqNo, PushPull.Digest, Context.Delegates.AckPayload(stackalloc byte[MaxPayloadBytes])));
        }
    }

    private bool IsForUs(in MessageFields ping) => ping.Node.IsEmpty || ping.Node.SequenceEqual(Context.Members.Self.Utf8Name);

    private void HandleUser(ReadOnlySpan<byte> message)
    {
        if (Context.Delegates.OnMessage(message) && message.Length <= Outbox.MaxUserBytes)
        {
            Outbox.Broadcast(message, null);
        }
    }
}
