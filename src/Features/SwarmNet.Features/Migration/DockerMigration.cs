using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using SwarmNet.Features.Backups;
using SwarmNet.Manager.AtRest;
using Table = SwarmNet.Features.Migration.DockerAction.TargetOneofCase;

namespace SwarmNet.Features.Migration;

/// <summary>A Docker swarm as a backup. Objects keep their IDs and versions, so Docker Engines recognize their tasks afterwards.</summary>
/// <param name="Store">The objects in the backup.</param>
/// <param name="Backup">The file for <c>swarm restore</c>, sealed with Docker's unlock key if the swarm has one.</param>
/// <param name="LeftOut">One line for each object that needs an engine plugin, with the reason.</param>
/// <param name="Warnings">What the operator should know before the takeover.</param>
internal sealed record DockerMigration(StoreSnapshot Store, byte[] Backup, IReadOnlyList<string> LeftOut, IReadOnlyList<string> Warnings)
{
    /// <summary>The key that opens <see cref="Backup"/>; null without autolock.</summary>
    public Ca.UnlockKey? UnlockKey => ClusterLock.KeyOf(Store.Clusters[0]);

    /// <summary>Throws <see cref="MigrationException"/> if the result could not be restored.</summary>
    /// <param name="state">Docker's store.</param>
    /// <param name="now">The time.</param>
    /// <param name="managers">The nodes that were managers before they were paused and demoted, with their availability then.</param>
    public static DockerMigration Of(DockerState state, DateTimeOffset now, IReadOnlyDictionary<string, string>? managers = null)
    {
        var store = new StoreSnapshot
        {
            VersionIndex = state.Index,
            Clusters = { state.All(Table.Cluster, Cluster.Parser) },
            Nodes = { state.All(Table.Node, Node.Parser) },
            Networks = { state.All(Table.Network, Network.Parser) },
            Services = { state.All(Table.Service, Service.Parser) },
            Tasks = { state.All(Table.Task, SwarmTask.Parser) },
            Secrets = { state.All(Table.Secret, Secret.Parser) },
            Configs = { state.All(Table.Config, Config.Parser) },
        };
        if (store.Clusters is not [{ Spec: not null, RootCa: not null } cluster] || !store.Nodes.Any(node => node.Id == state.NodeId))
        {
            throw new MigrationException("This manager has not finished joining its swarm. Run the command on the leader.");
        }

        CheckCa(cluster);

        // SwarmKit keeps managers' addresses only in Raft. The restore needs them to refuse while one of these managers answers.
        foreach (var (node, member) in store.Nodes.Join(state.Managers, node => node.Id, member => member.NodeId, (a, b) => (a, b)))
        {
            node.ManagerStatus = new ManagerStatus { RaftId = member.RaftId, Addr = member.Addr };
        }

        foreach (var node in store.Nodes.Where(node => managers?.ContainsKey(node.Id) == true))
        {
            node.Spec.Availability = managers![node.Id] == "active" ? NodeAvailability.Active : node.Spec.Availability;
            node.Migration = node.Id == state.NodeId ? null : new NodeMigration { WasManager = true };
        }

        List<string> leftOut =
        [
            .. state.All(Table.Volume, DockerVolume.Parser)
                .Select(volume => $"volume {volume.Spec?.Annotations?.Name}: is a cluster volume"),
            .. state.All(Table.Extension, DockerObject.Parser).Concat(state.All(Table.Resource, DockerObject.Parser))
                .Select(resource => $"resource {resource.Id}: belongs to a SwarmKit extension"),
            .. PluginObjects.Remove(store),
        ];
        DockerVolumeUse.Protect(store);
        var header = new BackupHeader(cluster.Id, state.NodeId, state.Index, state.Term, now);
        var backup = BackupSealing.Encode(header, store.ToByteArray(), ClusterLock.KeyOf(cluster));
        return new DockerMigration(store, backup, leftOut, [.. MigrationWarnings.Of(state, store)]);
    }

    /// <summary>The restore would refuse this too, but only after Docker has been stopped.</summary>
    private static void CheckCa(Cluster cluster)
    {
        if (cluster.RootCa.CaKey.IsEmpty && cluster.Spec.CaConfig is not { ExternalCas.Count: > 0 })
        {
            throw new MigrationException("The swarm has neither its CA's key nor an external CA. Run \"docker swarm ca --rotate\" first.");
        }

        if (cluster.RootCa.RootRotation is { } rotation && !IsVerifiable(rotation))
        {
            throw new MigrationException("The swarm's CA is being rotated. Wait until \"docker info\" shows that the rotation has ended. "
                + "It waits for every node, so start or remove those that are down.");
        }
    }

    // OpenSSL takes a cross-signed root for self-signed if it has its issuer's name, and no identifier of another key.
    private static bool IsVerifiable(RootRotation rotation)
    {
        using var cross = X509Certificate2.CreateFromPem(rotation.CrossSignedCaCert.ToStringUtf8());
        return cross.Subject != cross.Issuer
            || (cross.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } issuer
                && !cross.Extensions.OfType<X509SubjectKeyIdentifierExtension>()
                    .Any(own => own.SubjectKeyIdentifierBytes.Span.SequenceEqual(issuer.Span)));
    }
}
