using SwarmNet.Ca;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Migration;

namespace SwarmNet.Daemon;

/// <summary>The two ways into a swarm that Docker does not have.</summary>
internal sealed partial class SwarmNode : IRestorableNode, IMigratingNode
{
    private Restoring Restoring => new(_place, _founding);

    public Task<string> RestoreAsync(SwarmRestore request, CancellationToken cancellationToken) => _place.ChangeAsync(
        () =>
        {
            _place.RefuseWhenTaken(_joining.IsUnderWay);
            return Restoring.RestoreAsync(request, isMigrated: false, cancellationToken);
        },
        cancellationToken);

    public Task<bool> MigrateAsync(MigrationRequest request, UnlockKey? unlockKey, CancellationToken cancellationToken) =>
        _place.ChangeAsync(
            () => new Migrating(_place, _place.Engine, Restoring, _joining, _resuming).RunAsync(request, unlockKey, cancellationToken),
            cancellationToken);
}
