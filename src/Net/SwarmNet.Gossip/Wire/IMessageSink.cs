namespace SwarmNet.Gossip.Wire;

/// <summary>A packet that is being filled.</summary>
internal interface IMessageSink
{
    /// <summary>False, and nothing is added, when it does not fit.</summary>
    bool TryAdd(scoped ReadOnlySpan<byte> message);
}
