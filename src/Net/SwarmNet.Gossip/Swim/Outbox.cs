using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>All packets that leave: rounds of gossip, and single messages, on which broadcasts ride (SWIM, section 4.1).</summary>
internal sealed class Outbox(SwimContext context) : IScheduled
{
    private const int MaxUserBroadcasts = 4096;

    private Round _targets;
    private TimeSpan _nextRound;

    /// <summary>Alive, suspect and dead, by the member's name. They go first.</summary>
    public BroadcastQueue News { get; } = new(context.Options.MaxMembers);

    public BroadcastQueue UserBroadcasts { get; } = new(MaxUserBroadcasts);

    public int Count => News.Count + UserBroadcasts.Count;

    public int MaxUserBytes => Room - CompoundWriter.OverheadBytes - 1;

    public TimeSpan Due => Count > 0 && context.Members.Count > 1 ? _nextRound : TimeSpan.MaxValue;

    private int Room => context.Profile.PacketBytes - context.Layers.OverheadBytes;

    private int Transmissions => context.Profile.Transmissions(context.Members.Count);

    public void Tick()
    {
        var members = context.Members;
        _nextRound = context.Now + context.Profile.GossipInterval;
        for (int seen = 0, told = 0; seen < members.Count && told < context.Profile.GossipNodes && Count > 0; seen++)
        {
            // The dead too, so that they can refute.
            if (members[_targets.Next(members.Count, context.Random)] is { State: not MemberState.Left } target && target.Key != members.Self.Key)
            {
                Send(target, default);
                told++;
            }
        }
    }

    /// <summary>Of at most <see cref="MaxUserBytes"/>.</summary>
    public void Broadcast(ReadOnlySpan<byte> message, object? subject)
    {
        using var typed = AsUserMessage(message);
        UserBroadcasts.Add(subject, typed.Span);
    }

    /// <summary>Likewise.</summary>
    public void SendUser(Member target, ReadOnlySpan<byte> message)
    {
        using var typed = AsUserMessage(message);
        Send(target, typed.Span);
    }

    // Encryption has a check of its own.
    public void Send(Member target, ReadOnlySpan<byte> message, ReadOnlySpan<byte> second = default) =>
        Send(target.Address, message, second, target.ProtocolVersion.Max >= 5 && !context.Layers.Encrypts);

    public void Send(MemberAddress target, ReadOnlySpan<byte> message, ReadOnlySpan<byte> second = default, bool hasCrc = false)
    {
        var plainBytes = CompoundWriter.ScratchBytes + Room;
        using PooledBytes buffer = new(plainBytes + context.Profile.PacketBytes);
        CompoundWriter compound = new(buffer.Span[..plainBytes]);
        _ = message.IsEmpty || compound.TryAdd(message);
        _ = second.IsEmpty || compound.TryAdd(second);

        // Where there is a transmission for every member, rounds miss nobody, unless some are spent on rides.
        if (Count > 0 && Transmissions is var limit && (message.IsEmpty || context.Members.Count - 1 > limit))
        {
            News.Fill(ref compound, limit);
            UserBroadcasts.Fill(ref compound, limit);
        }

        var packet = buffer.Span[plainBytes..];
        context.Transport.Send(target, packet[..PacketCodec.Seal(compound.Finish(), context.Layers, hasCrc, packet)]);
    }

    private static PooledBytes AsUserMessage(ReadOnlySpan<byte> message)
    {
        PooledBytes typed = new(1 + message.Length);
        typed.Span[0] = (byte)MessageType.User;
        message.CopyTo(typed.Span[1..]);
        return typed;
    }
}
