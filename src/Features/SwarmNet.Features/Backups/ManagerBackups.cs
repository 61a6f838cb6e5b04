using Google.Protobuf;
using SwarmNet.Ca;
using SwarmNet.Manager.AtRest;
using SwarmNet.Manager.Certificates;
using SwarmNet.Raft;
using static SwarmNet.Manager.ManagerFactory;

namespace SwarmNet.Features.Backups;

/// <summary>A swarm in a file, and back.</summary>
internal static class ManagerBackups
{
    /// <summary>The file of a backup of what the store holds now; see <see cref="SwarmManager.ConfirmReadAsync"/>.</summary>
    public static byte[] CreateBackup(this SwarmManager manager) =>
        SwarmBackup.Create(manager.Store.View, manager.NodeId, manager.RaftStatus.Term, manager.Store.Time.GetUtcNow());

    /// <summary>
    /// Makes this node the only manager of the swarm in a backup: as the manager that made it, with a new certificate, at the address of the
    /// options. When it fails, nothing is left behind. Throws <see cref="BackupException"/> with a sentence when that cannot be,
    /// <see cref="InvalidOperationException"/> when the folder holds a manager already.
    /// </summary>
    /// <param name="options">Folder and address; what concerns the cluster is that of the backup.</param>
    /// <param name="backup">The backup.</param>
    /// <param name="force">Also while a manager of the swarm answers somewhere.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<SwarmManager> RestoreAsync(
        SwarmManagerOptions options, SwarmBackup backup, bool force, CancellationToken cancellationToken)
    {
        RequireNoManager(options);
        var (certificate, stored) = await IssueForAsync(backup, options.TimeProvider.GetUtcNow(), cancellationToken);
        if (!force && await SwarmProbe.FindAsync(backup.ManagerAddresses, certificate, cancellationToken) is { } alive)
        {
            throw new BackupException(
                $"A manager of this swarm still answers at {alive}: a restored one beside it would make two swarms of one. "
                + "Stop the managers that are left, or use --force if it must be.");
        }

        return await CreateAsync(options, () => SeedAsync(options, backup, certificate, stored, cancellationToken), cancellationToken);
    }

    /// <summary>Throws the <see cref="BackupException"/> that a restore would throw for the swarm's CA.</summary>
    public static Task RehearseAsync(SwarmBackup backup, DateTimeOffset now, CancellationToken cancellationToken) =>
        IssueForAsync(backup, now, cancellationToken);

    private static async Task<SwarmManager> SeedAsync(
        SwarmManagerOptions options, SwarmBackup backup, NodeCertificate certificate, Certificate stored, CancellationToken cancellationToken)
    {
        // A new member of Raft: those of the old swarm, should they come back, do not take it for one of theirs.
        var identity = new ManagerIdentity(backup.Header.NodeId, NewRaftId(), []);
        var unlockKey = ClusterLock.KeyOf(backup.Cluster);
        var keys = KeyFile.Create(options.StateDirectory, unlockKey);
        keys.Save(keys.Contents with { ClusterVersion = backup.Cluster.Meta?.Version?.Index ?? 0 }, unlockKey);
        var security = NodeSecurity.Create(options.StateDirectory, certificate, keys.CertificateKey);
        var state = backup.ForSoleManager(ClusterBootstrap.ManagerStatusOf(options, identity), stored);
        RaftSeed.Write(
            new RaftNodeOptions { Directory = ManagerFolder.LogPath(options.StateDirectory), NodeId = identity.RaftId, DataKeys = keys.Contents.Keys.DataKeys },
            state.VersionIndex,
            backup.Header.Term,
            state.ToByteArray());
        identity.Save(options.StateDirectory);
        return await OpenAsync(options, identity, keys, security, cancellationToken);
    }

    private static async Task<(NodeCertificate Certificate, Certificate Stored)> IssueForAsync(SwarmBackup backup, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var cluster = backup.Cluster;
        try
        {
            return await OwnCertificate.IssueAsync(cluster.RootCa, cluster.Spec.CaConfig, new PeerIdentity(cluster.Id, SwarmRoles.Manager, backup.Header.NodeId), now, cancellationToken);
        }
        catch (CaException e) when (e.Code == Grpc.Core.StatusCode.Unavailable)
        {
            throw new BackupException($"The restored manager has no certificate to show yet, and the swarm's external CA must sign one without: {e.Message}");
        }
        catch (CaException e)
        {
            throw new BackupException($"The swarm's CA in the backup cannot be used: {e.Message} Use another backup.");
        }
    }
}
