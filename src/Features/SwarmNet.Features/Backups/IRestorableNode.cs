using SwarmNet.Ca;

namespace SwarmNet.Features.Backups;

/// <summary>An <see cref="ISwarmNode"/> that can restore a swarm.</summary>
internal interface IRestorableNode
{
    /// <summary>
    /// Makes this host, which is in no swarm, the only manager of the swarm in a backup, and returns the node's ID.
    /// When it fails, nothing is left behind. Throws <see cref="ApiException"/>.
    /// </summary>
    Task<string> RestoreAsync(SwarmRestore request, CancellationToken cancellationToken);
}

/// <summary>What POST /swarm/restore asks for.</summary>
/// <param name="Backup">The backup's file.</param>
/// <param name="UnlockKey">Opens a backup that is sealed; null = none was given.</param>
/// <param name="ListenAddr">As of init.</param>
/// <param name="AdvertiseAddr">As of init.</param>
/// <param name="DataPathAddr">As of init.</param>
/// <param name="Force">Also while the swarm of the backup still answers somewhere.</param>
internal sealed record SwarmRestore(
    ReadOnlyMemory<byte> Backup, UnlockKey? UnlockKey, string ListenAddr, string AdvertiseAddr, string DataPathAddr, bool Force);
