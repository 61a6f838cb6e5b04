using System.Buffers.Binary;

namespace SwarmNet.Gossip.Tables;

/// <summary>
/// Sums of hashes by which two nodes find the parts of a network's tables in which they differ. They cover the visible entries, who is
/// on the network, and whose entries have been heard. Tombstones are left out, because nodes forget them at different times.
/// </summary>
internal static class TableDigests
{
    public const int MaxBuckets = 8192;

    private const int ItemsPerBucket = 16;

    /// <summary>
    /// The delegate version of a member that compares digests. It speaks 0, so Docker Engines and earlier releases admit it.
    /// </summary>
    public static GossipVersion Version => new(0, 100, 0);

    public static bool AreUnderstoodBy(Peer peer) => peer.Member.DelegateVersion is { Min: 0, Max: >= 100, Current: 0 };

    public static ulong Total(Network network) => Sums(network, 1)[0];

    /// <summary>One sum for each bucket, as eight bytes in little-endian order. The number of buckets is a multiple of eight.</summary>
    public static byte[] Buckets(Network network)
    {
        var sums = Sums(network, Math.Min(((network.Size / ItemsPerBucket / 8) + 1) * 8, MaxBuckets));
        var bytes = new byte[sums.Length * sizeof(ulong)];
        for (var i = 0; i < sums.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(i * sizeof(ulong)), sums[i]);
        }

        return bytes;
    }

    /// <summary>The buckets in which this node differs from another's <see cref="Buckets"/>. All of them if those are malformed.</summary>
    public static BucketSet Differences(Network network, ReadOnlySpan<byte> theirs)
    {
        if (theirs.Length % (8 * sizeof(ulong)) != 0 || theirs.Length is 0 or > MaxBuckets * sizeof(ulong))
        {
            return BucketSet.All;
        }

        var sums = Sums(network, theirs.Length / sizeof(ulong));
        var bits = new byte[sums.Length / 8];
        for (var i = 0; i < sums.Length; i++)
        {
            bits[i / 8] |= (byte)(sums[i] == BinaryPrimitives.ReadUInt64LittleEndian(theirs[(i * sizeof(ulong))..]) ? 0 : 1 << (i % 8));
        }

        return new(bits);
    }

    private static ulong[] Sums(Network network, int count)
    {
        var sums = new ulong[count];
        foreach (var attachment in network.Peers.Items.Prepend(network.Own))
        {
            var key = attachment.Peer.Member.Key;
            sums[(uint)key % count] += network.Unheard.Contains(attachment) ? ~key : key;
        }

        foreach (var table in network.Tables.Values)
        {
            foreach (var row in table.Values)
            {
                sums[(uint)row.Place % count] += row.IsVisible ? row.Hash : 0;
            }
        }

        return sums;
    }
}
