namespace SwarmNet.Gossip.Swim;

/// <summary>Calls a program's delegates. What they throw is logged: a peer's message must not end the node.</summary>
internal sealed class GuardedDelegates(GossipOptions options)
{
    private delegate TResult Call<TDelegate, TArgument, TResult>(TDelegate target, TArgument argument, ReadOnlySpan<byte> bytes)
        where TArgument : allows ref struct;

    /// <summary>For the core's owner, before the delegate hears of it.</summary>
    public event Action<MemberEvent>? Changed;

    public void Tell(MemberEventKind kind, Member member)
    {
        MemberEvent change = new(kind, member);
        options.Logger.Changed(change);
        Changed?.Invoke(change);
        Guard(options.Events, change, default, false, static (events, change, _) =>
        {
            events.OnMemberEvent(change);
            return true;
        });
    }

    public bool OnMessage(ReadOnlySpan<byte> message) => Guard(options.Messages, 0, message, false, static (messages, _, message) => messages.OnMessage(message));

    public ReadOnlyMemory<byte> LocalState(bool isJoin) => Guard(options.State, isJoin, default, default, static (state, isJoin, _) => state.LocalState(isJoin));

    public void MergeRemoteState(ReadOnlySpan<byte> remote, bool isJoin) => Guard(options.State, isJoin, remote, false, static (state, isJoin, remote) =>
    {
        state.MergeRemoteState(remote, isJoin);
        return true;
    });

    public string? Refusal(Member member) =>
        options.Admission is null ? null : Guard(options.Admission, member, default, "the check of its admission failed", static (admission, member, _) => admission.Refusal(member));

    public ReadOnlySpan<byte> AckPayload(Span<byte> buffer) =>
        buffer[..Guard(options.Pings, buffer, default, 0, static (pings, buffer, _) => buffer[..pings.WriteAckPayload(buffer)].Length)];

    public void OnAck(Member member, TimeSpan roundTrip, ReadOnlySpan<byte> payload) => Guard(options.Pings, (member, roundTrip), payload, false, static (pings, ack, payload) =>
    {
        pings.OnAck(ack.member, ack.roundTrip, payload);
        return true;
    });

    private TResult Guard<TDelegate, TArgument, TResult>(TDelegate? target, TArgument argument, ReadOnlySpan<byte> bytes, TResult otherwise, Call<TDelegate, TArgument, TResult> call)
        where TArgument : allows ref struct
    {
        try
        {
            return target is null ? otherwise : call(target, argument, bytes);
        }
        catch (Exception error)
        {
            options.Logger.DelegateFailed(error);
            return otherwise;
        }
    }
}
