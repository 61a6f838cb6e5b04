using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>A core's way out. Neither call waits, throws, or calls the core before it returns.</summary>
internal interface ISwimTransport
{
    /// <summary>A sealed packet, valid until the call returns.</summary>
    void Send(MemberAddress target, ReadOnlySpan<byte> packet);

    /// <summary>
    /// A plain message for a connection of its own. Its answer goes to <see cref="SwimCore.HandleAnswer"/>; a user message has none, and is over when the other side closes.
    /// Then, within the stream timeout and as the core's owner, the transport tells <paramref name="done"/> whether all went well.
    /// </summary>
    void Exchange(MemberAddress target, ReadOnlyMemory<byte> request, Action<bool>? done = null);
}
