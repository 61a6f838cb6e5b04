namespace SwarmNet.Gossip.Tables;

/// <summary>A node's membership of a network.</summary>
internal sealed class Attachment(Peer peer, string networkId)
{
    public Peer Peer => peer;

    public string NetworkId => networkId;

    /// <summary>The network clock of its last event.</summary>
    public ulong Time { get; set; }

    /// <summary>When it is forgotten, once the node has left the network.</summary>
    public TimeSpan? ReapAt { get; set; }

    public bool IsLeaving => ReapAt is not null;

    /// <summary>The node's entries and tombstones in the network.</summary>
    public HashSet<Row> Rows { get; } = [];

    /// <summary>Only a bulk sync from the node itself will do.</summary>
    public bool IsWanted { get; set; }

    /// <summary>The last other node that wrote one of its keys, as its successor does.</summary>
    public Attachment? Rival { get; set; }

    /// <summary>Bulk syncs in a row that it has not answered, and when it may be asked again.</summary>
    public (int Count, TimeSpan Until) Unanswered { get; set; }

    /// <summary>It has been sent a comparison, and has not replied.</summary>
    public bool OwesDigests { get; set; }

    /// <summary>How far <see cref="Pushes"/> have got with it.</summary>
    public ulong PushedUntil { get; set; }
}
