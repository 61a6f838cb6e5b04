using System.Security.Cryptography;
using SwarmNet.Ca;
using SwarmNet.Manager.AtRest;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

public sealed partial class ControlApi
{
    /// <summary>This manager's certificate, which it shows to external CAs.</summary>
    public Func<NodeCertificate?> Certificate { get; init; } = () => null;

    /// <summary>The clock of new roots.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Replaces the cluster's specification, begins the rotation of the root that it asks for, and renews what <paramref name="rotation"/> says. The stored object.</summary>
    /// <param name="id">Cluster id; null for the one cluster.</param>
    /// <param name="version">The version that the caller has read.</param>
    /// <param name="spec">The whole new specification.</param>
    /// <param name="rotation">Secrets to renew.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<Cluster> UpdateClusterAsync(
        string? id, ulong version, ClusterSpec spec, ClusterRotation rotation, CancellationToken cancellationToken)
    {
        ClusterValidator.Check(spec, store.View.Cluster?.Spec);
        spec = spec.Clone();

        // External CAs are asked outside the store's writer.
        var read = Find(store.View);
        var root = await new RootChange(Certificate(), Time.GetUtcNow()).NextAsync(read, spec.CaConfig ??= new CAConfig(), cancellationToken);
        return await WriteAsync(
            transaction =>
            {
                var current = Find(transaction.View);
                ClusterValidator.CheckChange(current.Spec, spec);
                HostAccessPolicy.CheckChange(transaction.View, current.Spec, spec);
                var cluster = AtVersion(current, version);
                CheckVersion(read, version);
                cluster.Spec = spec.Clone();
                Refuse.ByFeatures(transaction.View.Features, feature => feature.Prepare(cluster));
                if (!ReferenceEquals(root, read.RootCa))
                {
                    // A rotation may have ended meanwhile.
                    cluster.RootCa = current.RootCa.Equals(read.RootCa) ? root.Clone() : throw StoreException.OutOfSequence(current);
                }

                if (rotation.WorkerJoinToken)
                {
                    cluster.RootCa.JoinTokens.Worker = RenewToken(cluster.RootCa.JoinTokens.Worker);
                }

                if (rotation.ManagerJoinToken)
                {
                    cluster.RootCa.JoinTokens.Manager = RenewToken(cluster.RootCa.JoinTokens.Manager);
                }

                ClusterLock.Settle(cluster, rotation.ManagerUnlockKey);
                transaction.Update(cluster, isSpecified: true);
                return cluster;
            },
            cancellationToken);

        Cluster Find(StoreView view) => (id is null ? view.Cluster : view.Clusters.Get(id)) ?? throw Refuse.NotFound($"cluster {id} not found");
    }

    /// <summary>The same root digest with a new secret: 16 random bytes in base 36.</summary>
    private static string RenewToken(string token)
    {
        var secret = Identifiers.Base36(RandomNumberGenerator.GetBytes(16), 25);
        return $"{token[..(token.LastIndexOf('-') + 1)]}{secret}";
    }
}
