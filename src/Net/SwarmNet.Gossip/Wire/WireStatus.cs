namespace SwarmNet.Gossip.Wire;

/// <summary>What received bytes are.</summary>
internal enum WireStatus
{
    Complete,

    /// <summary>The beginning of a stream's message.</summary>
    NeedsMore,
    Malformed,
    WrongChecksum,
    WrongLabel,
    WrongKey,
    NotEncrypted,
}
