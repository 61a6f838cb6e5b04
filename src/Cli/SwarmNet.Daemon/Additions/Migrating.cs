using Grpc.Core;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;
using SwarmNet.Engine.Firewall;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Migration;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Protocol;
using Target = SwarmNet.Protocol.NodeMigration.Types.Target;

namespace SwarmNet.Daemon;

/// <summary>This node takes the place of the Docker Engine on its host: the daemon's part of <c>swarm migrate</c>.</summary>
internal sealed class Migrating(NodePlace place, HostEngine engine, Restoring restoring, Joining joining, Resuming resuming)
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(15);

    /// <inheritdoc cref="IMigratingNode.MigrateAsync"/>
    public async Task<bool> RunAsync(MigrationRequest request, UnlockKey? unlockKey, CancellationToken cancellationToken)
    {
        var docker = new DockerNode(request.DockerRoot);
        try
        {
            if (request.Action is not (MigrationAction.Check or MigrationAction.TakeOver))
            {
                var target = request.Action == MigrationAction.Ask ? Target.None
                    : request.Action == MigrationAction.HoldForDocker ? Target.Docker : Target.Swarmnet;
                return (await AnnounceAsync(docker, target, cancellationToken)).WasManager;
            }

            place.RefuseWhenTaken(joining.IsUnderWay);
            var images = engine.ImageStore ?? throw new MigrationException(
                "This daemon runs its tasks in the Docker Engine, which a migration stops. Set \"engine\" to \"own\" and restart it.");
            var enter = request.Managers is null ? PrepareWorker(docker)
                : await PrepareManagerAsync(docker, request, unlockKey, cancellationToken);
            if (request.Action == MigrationAction.TakeOver)
            {
                await DockerNode.NameImagesAsync(images, request.Images ?? [], cancellationToken);
                new StagedVolumes(place.Options.DataRoot).Install(TimeProvider.System.GetUtcNow());
                engine.Edge.Firewall.Inherit((request.Ports ?? []).Select(HostPort.Parse).OfType<HostPort>(), areAll: false);
                await enter();
            }

            return false;
        }
        catch (Exception e) when (e is MigrationException or CopyException or BackupException)
        {
            throw new ApiException(400, e.Message);
        }
    }

    private async Task<Func<Task>> PrepareManagerAsync(
        DockerNode docker, MigrationRequest request, UnlockKey? unlockKey, CancellationToken cancellationToken)
    {
        var now = TimeProvider.System.GetUtcNow();
        var state = DockerState.Read(docker.SwarmFolder, () => unlockKey ?? throw new MigrationException("Docker's state is locked."));
        var migration = DockerMigration.Of(state, now, request.Managers);
        var key = migration.UnlockKey;
        var backup = SwarmBackup.Open(migration.Backup, key);
        await ManagerBackups.RehearseAsync(backup, now, cancellationToken);
        var (listen, advertise, dataPath) = DockerNode.AddressesIn(docker.SwarmFolder);
        var restore = new SwarmRestore(migration.Backup, key, listen, backup.OwnAddress ?? advertise, dataPath, Force: false);
        _ = place.Resolve(listen, restore.AdvertiseAddr, dataPath);
        return () => restoring.RestoreAsync(restore, isMigrated: true, cancellationToken);
    }

    private Func<Task> PrepareWorker(DockerNode docker)
    {
        var (certificate, managers) = (docker.WorkerCertificate(), docker.Managers());
        if (certificate.NotAfter < TimeProvider.System.GetUtcNow())
        {
            throw new MigrationException(
                $"Docker's node certificate expired at {certificate.NotAfter:u}. Let Docker join the swarm again.");
        }

        var (listen, advertise, dataPath) = DockerNode.AddressesIn(docker.SwarmFolder);
        var towards = managers.Select(peer => HostAddress.Toward(peer.Addr)).FirstOrDefault(address => address is not null);
        var file = place.Resolve(listen, advertise, dataPath, towards).ToFile(isManager: false);
        return async () =>
        {
            // Stored before any task starts, and whether or not a manager answers now.
            new CertificateStore(place.Options.SwarmState).Save(certificate);
            RemoteManagersFile.Save(place.Options.SwarmState, managers);
            (file with { IsMigrated = true }).Save(place.Options.SwarmState);
            await resuming.ResumeAsync(place.Stopping);
            if (place.Error is { Length: > 0 } error)
            {
                throw new ApiException(500, $"{error} When that is corrected, restart the daemon.");
            }
        };
    }

    private async Task<NodeMigration> AnnounceAsync(DockerNode docker, Target target, CancellationToken cancellationToken)
    {
        var (certificate, managers) = place.Member is { } member ? (member.Security.Certificate, member.Session.Managers)
            : (docker.WorkerCertificate(), docker.Managers());
        if (target == Target.Docker && !docker.WorkerCertificate().Root.Pem.Span.SequenceEqual(certificate.Root.Pem.Span))
        {
            throw new MigrationException("The swarm's CA has been rotated, so Docker's certificate on this host is no longer accepted.");
        }

        var failure = new ApiException(503, "this node knows no manager");
        foreach (var peer in managers)
        {
            try
            {
                using var channel = SwarmTls.Channel(peer.Addr, SwarmRoles.Manager, certificate.Root, certificate);
                return await new NodeSwitch.NodeSwitchClient(channel).AnnounceSwitchAsync(
                    new AnnounceSwitchRequest { Target = target },
                    deadline: DateTime.UtcNow + s_callTimeout,
                    cancellationToken: cancellationToken);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
            {
                throw new ApiException(501, $"The manager at {peer.Addr} runs Docker. Migrate the leader first.");
            }
            catch (RpcException e)
            {
                failure = new ApiException(503, $"the manager at {peer.Addr} could not be asked: {e.Reason()}");
            }
        }

        throw failure;
    }
}
