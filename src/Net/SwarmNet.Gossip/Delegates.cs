namespace SwarmNet.Gossip;

/// <summary>Hears of changes of the membership, in their order: memberlist's <c>EventDelegate</c> and <c>ConflictDelegate</c>.</summary>
public interface IMemberDelegate
{
    /// <summary>The node's list already shows the change.</summary>
    void OnMemberEvent(MemberEvent change);
}

/// <summary>Takes the program's own messages, however they were sent: memberlist's <c>NotifyMsg</c>.</summary>
public interface IMessageDelegate
{
    /// <summary>The bytes are valid until the call returns. A broadcast arrives several times.</summary>
    /// <returns>True to gossip it on, if it fits a packet. Say so only the first time, or it goes round for ever.</returns>
    bool OnMessage(ReadOnlySpan<byte> message);
}

/// <summary>The program's part of a push/pull, which repairs what gossip missed: memberlist's <c>LocalState</c> and <c>MergeRemoteState</c>.</summary>
public interface IStateDelegate
{
    /// <summary>What is sent to the other side; with the list of members at most 20 MiB.</summary>
    ReadOnlyMemory<byte> LocalState(bool isJoin);

    /// <summary>What it sent, unless that is empty. Its members are merged already. Valid until the call returns.</summary>
    void MergeRemoteState(ReadOnlySpan<byte> state, bool isJoin);
}

/// <summary>Says who may be a member: memberlist's <c>AliveDelegate</c> and <c>MergeDelegate</c>.</summary>
public interface IAdmissionDelegate
{
    /// <summary>Null admits it; otherwise why not. A join fails as a whole, with that reason, when the other side has a member that is refused.</summary>
    string? Refusal(Member member);
}

/// <summary>Rides on probes, as network coordinates do: memberlist's <c>PingDelegate</c>.</summary>
public interface IPingDelegate
{
    /// <summary>Fills up to 512 bytes of an ack; returns how many.</summary>
    int WriteAckPayload(Span<byte> payload);

    /// <summary>A member answered a probe directly and in time.</summary>
    void OnAck(Member member, TimeSpan roundTrip, ReadOnlySpan<byte> payload);
}
