using System.Security.Cryptography;
using Google.Protobuf;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>Keeps track of the nodes that know the heartbeats' key, and replaces the key when one of them has been removed.</summary>
internal static class FloatingKeys
{
    /// <summary>
    /// For how long nodes also use the previous key. A removed holder that no manager can tell so gives way within this time, and has to
    /// hear its successor for that.
    /// </summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromMinutes(1);

    public static ByteString NewKey() => ByteString.CopyFrom(RandomNumberGenerator.GetBytes(32));

    /// <summary>The cluster as it has to be before these candidates get the key; null if it is so already.</summary>
    public static Cluster? Revise(StoreView view, List<string> candidateIds)
    {
        var known = view.Cluster!.FloatingKeyNodes;
        var isExposed = known.Any(id => view.Nodes.Get(id) is null);
        if (!isExposed && candidateIds.TrueForAll(known.Contains))
        {
            return null;
        }

        var cluster = view.Cluster.Clone();
        if (isExposed)
        {
            cluster.FloatingKey = NewKey();
            cluster.FloatingKeyNodes.Clear();
        }

        cluster.FloatingKeyNodes.AddRange(candidateIds.Except(cluster.FloatingKeyNodes).ToList());
        return cluster;
    }
}
