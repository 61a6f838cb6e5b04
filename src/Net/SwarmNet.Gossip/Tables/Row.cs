using System.IO.Hashing;
using System.Text;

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

    /// <summary>Whether this node wrote it as an update. Docker's engines ignore an update of an entry that they lack.</summary>
    public bool IsUpdate { get; init; }

    /// <summary>Orders tombstones that end together.</summary>
    public long Serial { get; set; }

    /// <summary>A hash of table and key, which all versions of an entry share. It decides the bucket and the page.</summary>
    public ulong Place => field != 0 ? field
        : field = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(entry.Key), (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(table)));

    /// <summary>A hash of this version: its place, owner, time and value.</summary>
    public ulong Hash => field != 0 ? field
        : field = XxHash3.HashToUInt64(entry.Value.Span, (long)((Place ^ owner.Peer.Member.Key) + entry.LamportTime));

    public bool IsDeleted => reapAt is not null;

    public bool IsVisible => !IsDeleted && !owner.Peer.IsHidden;
}
