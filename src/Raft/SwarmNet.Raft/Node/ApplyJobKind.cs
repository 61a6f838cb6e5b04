namespace SwarmNet.Raft;

/// <summary>What an <see cref="ApplyJob"/> asks for, and what its argument is.</summary>
internal enum ApplyJobKind : byte
{
    /// <summary>Apply a committed entry; then tell its proposer, if there is one (see <see cref="Proposer"/>).</summary>
    Entry,

    /// <summary>Restore a snapshot from the leader out of a <see cref="SnapshotReader"/>, and close that.</summary>
    Restore,

    /// <summary>Take hold of the state for a <see cref="SnapshotSave"/>.</summary>
    Capture,

    /// <summary>Tell reads (a list of TaskCompletionSources) that everything up to the entry's index is applied.</summary>
    Reads,

    /// <summary>Raise the event with a <see cref="RaftStatus"/>.</summary>
    Status,
}
