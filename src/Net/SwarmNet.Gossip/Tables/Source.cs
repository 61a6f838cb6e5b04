namespace SwarmNet.Gossip.Tables;

/// <summary>How an event has come.</summary>
internal enum Source
{
    /// <summary>In a packet: it is new, and is going round.</summary>
    Gossip,

    /// <summary>From its owner, which tells all.</summary>
    Push,

    /// <summary>In a push/pull, or a bulk sync that another node began.</summary>
    Offer,

    /// <summary>In what this node asked for.</summary>
    Answer,
}
