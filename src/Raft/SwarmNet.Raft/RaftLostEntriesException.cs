namespace SwarmNet.Raft;

/// <summary>
/// The node has stopped, because its leader knows of entries that it has acknowledged and no longer has. Its folder is an older copy,
/// such as a restored backup. Keep the folder, and let the node join again from a new one, under a new ID.
/// </summary>
public sealed class RaftLostEntriesException : RaftException
{
    /// <summary>Creates it with the reason.</summary>
    public RaftLostEntriesException(string message)
        : base(message)
    {
    }
}
