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
    /// <summary>Throws <see cref="MigrationException"/> if the result could not be restored.</summary>
    public static DockerMigration Of(DockerState state, DateTimeOffset now)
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

        List<string> leftOut =
        [
            .. state.All(Table.Volume, DockerVolume.Parser)
                .Select(volume => $"volume {volume.Spec?.Annotations?.Name}: is a cluster volume"),
            .. state.All(Table.Extension, DockerObject.Parser).Concat(state.All(Table.Resource, DockerObject.Parser))
                .Select(resource => $"resource {resource.Id}: belongs to a SwarmKit extension"),
            .. PluginObjects.Remove(store),
        ];
        var header = new BackupHeader(cluster.Id, state.NodeId, state.Index, state.Term, now);
        var backup = BackupCodec.Encode(header, store.ToByteArray(), ClusterLock.KeyOf(cluster));
        return new DockerMigration(store, backup, leftOut, [.. MigrationWarnings.Of(state, store)]);
    }

    /// <summary>The restore would refuse this too, but only after Docker has been stopped.</summary>
    private static void CheckCa(Cluster cluster)
    {
        if (cluster.RootCa.CaKey.IsEmpty && cluster.Spec.CaConfig is not { ExternalCas.Count: > 0 })
        {
            throw new MigrationException("The swarm has neither its CA's key nor an external CA. Run \"docker swarm ca --rotate\" first.");
        }
    }
}
