using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>What the removal of a node writes, whoever has decided on it.</summary>
internal static class NodeRemoval
{
    /// <summary>Some actions are kept free for the node and the cluster.</summary>
    public const int MaxOrphansPerTransaction = StoreTransaction.MaxActions - 10;

    private static readonly TimeSpan BlockedCertificateMargin = TimeSpan.FromDays(7);

    /// <summary>Blocks its certificate and removes it. Of its tasks, those beyond <see cref="MaxOrphansPerTransaction"/> are left to <see cref="Orphan"/>.</summary>
    public static void Remove(StoreTransaction transaction, Node node)
    {
        Refuse.ByFeatures(transaction.View.Features, feature => feature.Remove(transaction, node));
        BlockCertificate(transaction, node);
        Orphan(transaction, node.Id);
        transaction.Remove(node);
    }

    /// <summary>Whether a task is still to be made an orphan when its node goes.</summary>
    public static bool IsLive(SwarmTask task) => task.Status.State < TaskState.Complete;

    /// <summary>Makes orphans of as many tasks of a node as fit.</summary>
    public static void Orphan(StoreTransaction transaction, string nodeId)
    {
        foreach (var live in transaction.View.TasksOfNode(nodeId).Where(IsLive).Take(MaxOrphansPerTransaction).ToList())
        {
            var task = live.Clone();
            task.Status.State = TaskState.Orphaned;
            task.Status.Message = "Task belonged to a node that has been deleted";
            task.Status.Timestamp = transaction.Now;
            transaction.Update(task);
        }
    }

    private static void BlockCertificate(StoreTransaction transaction, Node node)
    {
        if (transaction.View.Cluster is not { } current || node.Certificate is not { Certificate_.Length: > 0 } certificate)
        {
            return;
        }

        var cluster = current.Clone();
        var now = transaction.Now.ToDateTimeOffset();
        foreach (var (name, blocked) in current.BlacklistedCertificates)
        {
            if (blocked.Expiry.ToDateTimeOffset() <= now)
            {
                cluster.BlacklistedCertificates.Remove(name);
            }
        }

        var commonName = certificate.Cn.Length > 0 ? certificate.Cn : node.Id;
        var expiry = ExpiryOf(certificate, cluster, now) + BlockedCertificateMargin;
        cluster.BlacklistedCertificates[commonName] = new BlacklistedCertificate { Expiry = expiry.ToTimestamp() };
        transaction.Update(cluster);
    }

    private static DateTimeOffset ExpiryOf(Certificate certificate, Cluster cluster, DateTimeOffset now)
    {
        try
        {
            using var parsed = X509Certificate2.CreateFromPem(certificate.Certificate_.ToStringUtf8());
            return parsed.NotAfter.ToUniversalTime();
        }
        catch (CryptographicException)
        {
            // Unreadable: whatever was issued is not valid for longer than a certificate issued now.
            return now + (cluster.Spec.CaConfig?.NodeCertExpiry?.ToTimeSpan() ?? TimeSpan.FromDays(90));
        }
    }
}
