using SwarmNet.Features.Backups;

namespace SwarmNet.Daemon;

/// <summary>This node becomes the only manager of the swarm in a backup.</summary>
internal sealed class Restoring(NodePlace place, Founding founding)
{
    public async Task<string> RestoreAsync(SwarmRestore request, bool isMigrated, CancellationToken cancellationToken)
    {
        try
        {
            return await Founding.ExplainAsync(() => FoundAsync(request, isMigrated, cancellationToken));
        }
        catch (BackupException e)
        {
            throw new ApiException(400, e.Message);
        }
    }

    private Task<string> FoundAsync(SwarmRestore request, bool isMigrated, CancellationToken cancellationToken)
    {
        var backup = SwarmBackup.Open(request.Backup, request.UnlockKey);
        var addresses = place.Resolve(request.ListenAddr, request.AdvertiseAddr, request.DataPathAddr);
        return founding.FoundAsync(
            addresses,
            options => ManagerBackups.RestoreAsync(options, backup, request.Force, cancellationToken),
            isInPlace: addresses.AdvertiseText == backup.OwnAddress,
            isMigrated);
    }
}
