namespace SwarmNet.Gossip.Tables;

/// <summary>An entry or its tombstone. A change makes another one.</summary>
internal sealed class Row(Network network, Attachment owner, string table, TableEntry entry, int bytes, TimeSpan? reapAt)
{
    public Network Network => network;

    public Attachment Owner => owner;

    public string Table => table;

    public TableEntry Entry => entry;

    /// <summary>What it takes in a bulk sync, at most.</summary>
    public int Bytes => bytes;

    /// <summary>Of a tombstone.</summary>
    public TimeSpan? ReapAt => reapAt;

    /// <summary>Orders tombstones that end together.</summary>
    public long Serial { get; set; }

    public bool IsDeleted => reapAt is not null;

    public bool IsVisible => !IsDeleted && !owner.Peer.IsHidden;
}
