using SwarmNet.Ca;

namespace SwarmNet.Features.Migration;

/// <summary>An <see cref="ISwarmNode"/> that can take the place of a Docker Engine.</summary>
internal interface IMigratingNode
{
    /// <summary>Does the daemon's part of a migration from Docker. True if the node is a worker only while it runs Docker.</summary>
    Task<bool> MigrateAsync(MigrationRequest request, UnlockKey? unlockKey, CancellationToken cancellationToken);
}
